/**
 * Random programs run in a plain folder, and as a service that moves and fails over between their rounds.
 *
 * @soak 6 minutes
 * @exclusive in a soak, because a round has to end before the data returns to its former owner
 */
import { expect, test } from "bun:test";
import { cpSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { IS_SOAK, propertySeeds, SOAK_LIMIT_MS, soakSize } from "../../../lib/base/testing/soak_test_sizes.ts";
import type { NodeDataStatus } from "../../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";

const WAIT_MS = 2 * MINUTE;
/** Each seed of the run stands for these programs, which run at the same time. */
const PROGRAMS = IS_SOAK ? [1, 2, 3] : [1, 2];
const SEEDS = propertySeeds().flatMap((seed) => PROGRAMS.map((program) => 10 * seed + program));
/** A service of root has no capabilities, so the modes of its files bind it. The plain run must be bound too. */
const WITHOUT_CAPABILITIES = process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] : [];
const SERVICE = `import { durable } from "cell";
import { describeTree, runRound } from "./program/programs.ts";
export function run({ seeds, round }: { seeds: number[]; round: number }): Promise<string[]> {
  return runRound(seeds, round, durable);
}
export function tree({ seeds }: { seeds: number[] }): string[] {
  return describeTree(seeds);
}`;

function call(node: ClusterNode, method: "run" | "tree", input: object): Promise<string[]> {
  return node.call("random", method, JSON.stringify(input), "--timeout", "2m");
}

async function runPlain(cwd: string, input: object): Promise<{ results: string[]; tree: string[] }> {
  const command = [
    ...WITHOUT_CAPABILITIES,
    process.execPath,
    join(import.meta.dir, "plain_round.ts"),
    JSON.stringify(input),
  ];
  return JSON.parse(await new Response(Bun.spawn(command, { cwd }).stdout).text());
}

/** Resolves to the owner, once it is one of `nodes` and has this many followers in sync. */
function untilOwner(nodes: readonly ClusterNode[], followers: number): Promise<ClusterNode> {
  let statuses: (NodeDataStatus | undefined)[] = [];
  const find = async (): Promise<ClusterNode | undefined> => {
    statuses = await Promise.all(nodes.map((node) => node.ask<NodeDataStatus>("dataStatus", "random")));
    return nodes.find((_, at) =>
      statuses[at]?.owned?.copies.filter(({ state }) => state === "in sync").length === followers
    );
  };
  return until(find, () => `an owner with ${followers} followers: ${JSON.stringify(statuses)}`, WAIT_MS);
}

async function deploy({ nodes }: TestCluster): Promise<void> {
  const first = nodes[0]!;
  await untilNodeSpecsKnown(nodes);
  first.write("random/random.ts", SERVICE);
  first.write("random/cell.toml", "[cell.data]\ncopies = 3");
  cpSync(join(import.meta.dir, "program"), join(first.folder, "random/program"), { recursive: true });
  await first.ok(["deploy", "random"]);
}

async function untilThreeVoters(node: ClusterNode): Promise<void> {
  const hasThree = async (): Promise<boolean> => {
    const members = await node.json<MemberStatus[]>(["consensus", "members", "--json"]).catch(() => []);
    return members.filter(({ role, is_reachable }) => role !== "learner" && is_reachable).length === 3;
  };
  await until(hasThree, "three voters", WAIT_MS);
}

test.skipIf(process.platform !== "linux")(
  `random programs get the same results and the same tree with Cell as without it, seeds ${propertySeeds()}`,
  async () => {
    await using cluster = await TestCluster.start(3);
    const { nodes } = cluster;
    const plain = mkdtempSync(join(nodes[0]!.folder, "plain-"));
    await deploy(cluster);
    let owner = await untilOwner(nodes, 2);
    let former = nodes.find((node) => node !== owner)!;
    for (let round = 0; round < soakSize(3, 9); round++) {
      const input = { seeds: SEEDS, round };
      const failsOver = round % 2 === 1;
      const { results, tree } = await runPlain(plain, input);
      if (failsOver) await untilThreeVoters(owner);
      expect(await call(owner, "run", input), `the results of round ${round}`).toEqual(results);
      // A move goes to the former owner, which has had to catch up after a failover.
      await (failsOver ? owner.kill() : owner.ok(["move", "random", owner.name, former.name]));
      former = owner;
      owner = await untilOwner(nodes.filter((node) => node !== owner), failsOver ? 1 : 2);
      expect(await call(owner, "tree", { seeds: SEEDS }), `the tree after round ${round}`).toEqual(tree);
      if (failsOver) await former.up();
      await untilOwner([owner], 2);
    }
  },
  2 * SOAK_LIMIT_MS,
);
