import { expect, test } from "bun:test";
import { connect } from "node:net";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

const OPEN_FILES_MAX = 256;

test.skipIf(lacksTools("prlimit")).each(["http", "consul"] as const)(
  "a gateway that is not public closes idle connections at its %s listener before it runs out of files",
  async (listener) => {
    await using cluster = await TestCluster.start(1);
    const gateway = await TestGateway.start(cluster.nodes[0]!);
    const { running } = gateway;
    await Bun.$`prlimit --pid ${running.pid} --nofile=${OPEN_FILES_MAX}`;
    using sockets = new DisposableStack();
    for (let count = 0; count < OPEN_FILES_MAX; count++) {
      const socket = connect(gateway.portOf(listener), "127.0.0.1").on("error", () => {}).resume();
      sockets.defer(() => socket.destroy());
    }
    const warning = `closing connections near the limit of ${OPEN_FILES_MAX} open files`;
    await until(() => (running.stdout + running.stderr).includes(warning), "the gateway's warning");
    expect((await gateway.fetch("/healthz")).status).toBe(200);
  },
);
