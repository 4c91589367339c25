import { SECOND, sum } from "../../../lib/base/mod.ts";
import { Lan, startLanCluster, whyNoLan } from "../../../test/harness/mod.ts";
import { releasedBinary, whyNoReleasedBinary } from "../../../test/release/fixtures/released_binary.ts";
import { type Case, type CaseContext, compare, takeTurns } from "../../harness/mod.ts";
import { interfaceBytes } from "./interface_bytes.ts";

const NODES = Number(process.env["CELL_NODES"] ?? 15);
const DEPLOY_KB_MAX = NODES <= 15 ? 50 : Math.max(100, NODES * 3);
/** By then the rumours of the joins have ended. */
const SETTLE_MS = 20 * SECOND;
const REST_MS = 10 * SECOND;
/** The broadcasts of a deploy outlast the command. */
const TAIL_MS = 2 * SECOND;
const ROUNDS = { warmUps: 0, rounds: 7 };
const SOURCE = "export function one(): number { return 1; }\n";

/** The bytes that the average node sent during an action, including those of a node at rest, and its duration. */
interface Cost {
  readonly KB: number;
  readonly s: number;
}

type Costs = Record<"10 s at rest" | "deploy" | "ps --all" | "health --all", Cost[]>;

/** The two clusters run one after the other, so that they do not share the processor. */
export const manyNodes: Case = {
  name: "traffic-nodes",
  summary: `a deploy to each of ${NODES} nodes (CELL_NODES), ps --all and health --all, beside cfcee229`,
  needsBinary: true,
  async measure(context) {
    const reason = whyNoLan() ?? whyNoReleasedBinary("cfcee229");
    if (reason !== undefined) {
      context.progress(`skipped: ${reason}`);
      return [];
    }
    const ours = await measureCosts(context, context.binary);
    const released = await measureCosts(context, await releasedBinary("cfcee229"));
    const rows: [keyof Costs, keyof Cost, number?][] = [
      ["10 s at rest", "KB"],
      ["deploy", "KB", DEPLOY_KB_MAX],
      ["deploy", "s"],
      ["ps --all", "KB"],
      ["ps --all", "s", 3],
      ["health --all", "KB"],
      ["health --all", "s", 3],
    ];
    return rows.map(([action, unit, valueMax]) => {
      const valuesOf = (costs: Costs): number[] => costs[action].map((cost) => cost[unit]);
      return compare({ ours: valuesOf(ours), reference: valuesOf(released) }, {
        metric: `${action}, ${unit === "KB" ? "sent by each of " : ""}${NODES} nodes`,
        unit,
        reference: "cfcee229",
        ...valueMax !== undefined && { target: { valueMax } },
      });
    });
  },
};

async function measureCosts({ resources }: CaseContext, binary: string): Promise<Costs> {
  using lan = new Lan(NODES);
  await using cluster = await startLanCluster(lan, binary);
  for (const { home } of cluster.nodes) resources.adoptHome(home);
  const first = cluster.nodes[0]!;
  const pids = await Promise.all(cluster.nodes.map((node) => node.agentPid()));
  const sent = (): number => sum(pids.map((pid) => interfaceBytes(pid).sent));
  const costOf = async (action: () => Promise<unknown>, tailMs = 0): Promise<Cost> => {
    const before = sent();
    const startMs = performance.now();
    await action();
    const s = (performance.now() - startMs) / SECOND;
    await Bun.sleep(tailMs);
    return { KB: (sent() - before) / NODES / 1000, s };
  };
  await Bun.sleep(SETTLE_MS);
  return {
    "10 s at rest": [await costOf(() => Bun.sleep(REST_MS))],
    deploy: [await costOf(() => first.deploy("hello", SOURCE, ["--keep", "every-node"]), TAIL_MS)],
    ...await takeTurns(ROUNDS, {
      "ps --all": () => costOf(() => first.ok(["ps", "--all"])),
      // On a busy machine an instance may be degraded, which is no failure of the benchmark.
      "health --all": () => costOf(() => first.cell(["health", "--all"])),
    }),
  };
}
