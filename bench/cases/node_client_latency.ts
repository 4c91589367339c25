import { join } from "node:path";
import { bundledForNode } from "../../lib/codegen/node_bundle/mod.ts";
import {
  bundleForNode,
  type Case,
  compare,
  HelloService,
  installPeers,
  LoadClient,
  onOneCore,
  startGrpc,
  takeTurns,
} from "../harness/mod.ts";

const ROUNDS = { warmUps: 5, rounds: 15 };
const CALLS = { ours: 3_000, grpc: 1_000 };

/** One call after the other from Node to a service, as `unix-latency` has it from Bun: every pair of processes on one core. */
export const node: Case = {
  name: "node",
  summary: "a call from Node through the npm package, beside one from Bun and one of grpc-js (needs the peers)",
  needsBinary: true,
  async measure(context) {
    const { resources } = context;
    await installPeers(context.progress);
    const service = new HelloService(context, onOneCore);
    await service.start();
    const folder = resources.temporaryDirectory();
    const client = join(folder, "core.cjs");
    await Bun.write(client, bundledForNode("sdk/portable/mod.ts"));
    const load = await bundleForNode(join(import.meta.dir, "../load/nodejs_client.ts"), folder);
    const program = resources.start(onOneCore(["node", load, client, service.name], "client"), {
      env: { CELL_HOME: service.home },
    });
    await program.answer();
    const fromNode = new LoadClient(program);
    const fromBun = await service.startClient("cell_client.ts", "uds");
    const grpc = await startGrpc(resources, onOneCore);
    const p50 = async (side: LoadClient, calls: number) => (await side.latency(calls)).p50Micros;
    const { ours, ...references } = await takeTurns(ROUNDS, {
      ours: () => p50(fromNode, CALLS.ours),
      bun: () => p50(fromBun, CALLS.ours),
      grpc: () => p50(grpc, CALLS.grpc),
    });
    for (const side of [fromNode, fromBun]) side.assertTransport("uds");
    const beside = (side: keyof typeof references, reference: string, ratioMax: number) =>
      compare({ ours, reference: references[side] }, {
        metric: "p50 of a call",
        unit: "us",
        reference,
        target: { ratioMax },
      });
    return [beside("bun", "the same from Bun", 2), beside("grpc", "grpc-js over a Unix socket", 0.33)];
  },
};
