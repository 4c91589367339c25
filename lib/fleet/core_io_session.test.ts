import { expect, test } from "bun:test";
import { join } from "node:path";
import { until } from "../../test/harness/until.ts";
import { eachInFolder } from "../base/testing/mod.ts";
import { initIdentity } from "../net/identity/mod.ts";
import { SAMPLE_NODE_SPEC } from "./core/testing/sample_records.ts";
import { SimulatedFleet } from "./core/testing/simulated_fleet.ts";
import { FleetSession, TICK_RETRY_MS } from "./core_io_session.ts";

let folder: string;
eachInFolder((made) => folder = made);

test("a tick that keeps failing is logged once, and is repeated after pauses until it passes", async () => {
  const world = new SimulatedFleet({ nodes: 1 });
  const node = world.nodes[0]!;
  const log = [] as string[];
  const attemptsAtMs = [] as number[];
  node.host.names = () => {
    if (attemptsAtMs.push(performance.now()) <= 2) throw new Error("no names");
    return [];
  };
  let hasPassed = false;
  const session = new FleetSession({
    path: join(folder, "records"),
    identity: await initIdentity(folder, "ann", Date.now()),
    name: "ann",
    link: undefined,
    spec: SAMPLE_NODE_SPEC,
    host: node.host,
    leases: world.leasesOf(node),
    heldBack: [],
    isPublic: () => false,
    onRecord: () => {},
    onDropped: expect.unreachable,
    onTick: () => hasPassed = true,
    log: (line) => log.push(line),
  });
  await until(() => hasPassed, "a tick to pass").finally(() => session.stop());
  expect(log).toEqual(["error: reconciling the services: no names"]);
  expect(attemptsAtMs[2]! - attemptsAtMs[0]!).toBeGreaterThan(TICK_RETRY_MS);
});
