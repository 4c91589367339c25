import { basename, join } from "node:path";
import { MIB } from "../../../lib/base/mod.ts";
import { type Case, ClusterHome, compare, interleave, LoadClient } from "../../harness/mod.ts";
import { bundledForNode } from "../../../lib/codegen/node_bundle/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";

const ROUNDS = { warmUps: 5, rounds: 15 };
const CALLS = 1_000;

/** The cost of a bridge for a client that calls another node. Both nodes are on the loopback interface. */
export const bridge: Case = {
  name: "clients-bridge",
  summary: "a call to another node through a bridge, beside the same call over the caller's own QUIC connection",
  needsBinary: true,
  async measure(context) {
    const there = await ClusterHome.up(context);
    const here = await ClusterHome.up(context);
    await there.cell("deploy", there.writeHello("hello"));
    await here.cell("join", await there.token());
    const module = join(context.resources.temporaryDirectory(), "core.cjs");
    await Bun.write(module, bundledForNode("sdk/portable/mod.ts"));
    const programs = [
      here.startClient("nodejs_client.ts", module, "hello"),
      here.startClient("cell_client.ts", "hello"),
    ];
    await Promise.all(programs.map((program) => program.answer()));
    const [bridged, direct] = programs.map((program) => new LoadClient(program)) as [LoadClient, LoadClient];
    const p50 = async (side: LoadClient) => (await side.latency(CALLS)).p50Micros;
    const comparison = await interleave(ROUNDS, () => p50(bridged), () => p50(direct));
    const socket = await here.askInstance<string>("nucleus", "reach", "hello");
    const [instancePid] = await there.pidsUp(1);
    const mebibytes = (pid: number): number => readOwnCosts(pid).privateBytes / MIB;
    return [compare(comparison, { metric: "p50 of a call", unit: "us", reference: "without a bridge" }), {
      metric: "private memory of the bridge",
      unit: "MiB",
      value: mebibytes(Number(basename(socket).split(".")[1])),
      reference: "the instance that it calls",
      referenceValue: mebibytes(instancePid!),
    }];
  },
};
