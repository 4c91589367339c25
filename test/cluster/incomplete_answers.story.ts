import { expect, test } from "bun:test";
import { TestCluster, until } from "../harness/mod.ts";
import { untilNodeSpecsKnown } from "./fleet/hello_fixture.ts";

const OF_LOGS_AND_EVENTS = [
  ["logs", "hello"],
  ["logs", "--all", "--json"],
  ["history"],
  ["history", "--json"],
  ["events"],
  ["events", "--json"],
  ["events", "dead"],
  ["events", "delayed"],
];

test("an answer that lacks a node's part names the node, and exits with 1", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  await untilNodeSpecsKnown(cluster.nodes);
  await ann.deploy("hello", "export function one(): number { return 1; }\nconsole.log('begins');", ["--keep", "1"]);
  const expectGaps = async (commands: readonly string[][]): Promise<void> => {
    for (const { exit, stderr } of await Promise.all(commands.map((args) => ann.cell(args)))) {
      expect(stderr).toMatch(/^incomplete: .*\bbob\b/m);
      expect(exit).toBe(1);
    }
  };
  for (const args of OF_LOGS_AND_EVENTS) expect(await ann.cell(args)).toMatchObject({ exit: 0 });

  await bob.killAgent();
  await expectGaps([...OF_LOGS_AND_EVENTS, ["ps", "--all"]]);

  const isBob = async (wanted: string): Promise<boolean> =>
    (await ann.members()).some(({ name, state }) => name === "bob" && state === wanted);
  await bob.up();
  await until(() => isBob("alive"), "bob is back");
  await bob.ok(["down"]);
  await until(() => isBob("left"), "bob is shut down");
  await expectGaps(OF_LOGS_AND_EVENTS);
}, 240_000);
