/** Three agents publish and handle events while instances and agents are killed. `make soak` sends 100,000 events. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import type { EventsStatus } from "../../lib/service/agent_api/mod.ts";
import { soakSize } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, shareFolder, TestCluster, until } from "../harness/mod.ts";

const EVENTS = soakSize(3_000, 100_000);
/** Each round kills an instance and an agent. */
const ROUNDS = soakSize(2, 9);
/** The keys of each publisher. Each has one event on its way to the agent at a time. */
const KEYS = 32;
const WAIT_MS = soakSize(100_000, 600_000);

const TICK = "type Tick = { key: number; node: string; count: number };";

/** All instances append to one file, so its order is the order of handling. */
const TALLY = `import { appendFileSync } from "node:fs";
import { method } from "cell";
${TICK}
const busy = new Set<number>();
export const take = method({ on: "tick", shardBy: "key", retries: 100 }, async ({ key, node, count }: Tick) => {
  if (busy.has(key)) appendFileSync(process.env.HANDLED!, "overlap\\n");
  busy.add(key);
  await Bun.sleep(1);
  appendFileSync(process.env.HANDLED!, node + ":" + key + " " + count + "\\n");
  busy.delete(key);
});`;

/** Publishes until it has sent its share and the file `enough` exists. Prints how many events of each key were acknowledged. */
const PUBLISHER = `import { existsSync } from "node:fs";
import { type CellError, event } from "cell";
${TICK}
const tick = event<Tick>("tick");
const [node, enough] = process.argv.slice(2) as [string, string];
console.log(JSON.stringify(await Promise.all(Array.from({ length: ${KEYS} }, async (_, key) => {
  let count = 0;
  while (count < ${Math.ceil(EVENTS / 3 / KEYS)} || !existsSync(enough)) {
    try {
      if ((await tick({ key, node, count })).handlers !== 1) throw new Error("the agent has forgotten the handler");
      if (++count >= ${Math.ceil(EVENTS / 3 / KEYS)}) await Bun.sleep(100);
    } catch (error) {
      if (!["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes((error as CellError).code)) throw error;
      await Bun.sleep(100);
    }
  }
  return count;
}))));`;

async function killInstance(node: ClusterNode): Promise<void> {
  const pid = await until(async () => {
    const instances = await node.json<{ service: string; state: string; pid: number | null }[]>(["ps", "--json"]);
    return instances.find(({ service, state }) => service === "tally" && state === "up")?.pid;
  }, `an instance on ${node.name}`);
  process.kill(pid, "SIGKILL");
}

test(`${EVENTS} events outlive kill -9 of instances and agents, in the order of each key`, async () => {
  await using cluster = await TestCluster.start(3);
  const { nodes } = cluster;
  const [first] = nodes as [ClusterNode];
  const handled = first.write("shared/handled.txt", "");
  shareFolder(first);
  const enough = `${first.folder}/enough`;
  const lines = (): string[] => readFileSync(handled, "utf8").split("\n").slice(0, -1);
  await first.deploy("tally", TALLY, ["--spread", "node", "--replicas", "6", "--env", `HANDLED=${handled}`]);
  const publishers = nodes.map((node) => node.start(["run", node.write("publisher.ts", PUBLISHER), node.name, enough]));
  const ended = (): string => publishers.map(({ stderr }) => stderr).join("");

  for (let round = 0; round < ROUNDS; round++) {
    const due = Math.max(lines().length + KEYS, EVENTS * (round + 0.5) / (ROUNDS + 1));
    await until(() => lines().length >= due, () => `${due} handled events. ${ended()}`, WAIT_MS);
    await killInstance(nodes[round % 3]!);
    const victim = nodes[(round + 1) % 3]!;
    await victim.killAgent();
    await victim.up();
  }
  first.write("enough", "");
  for (const publisher of publishers) {
    await publisher.until(() => publisher.stdout.endsWith("\n"), "the counts", WAIT_MS);
  }
  await until(
    async () => {
      const { handlers, silent } = await first.ask<EventsStatus>("eventsStatus");
      return silent.length === 0 && handlers.every(({ waiting, running }) => waiting + running === 0);
    },
    "all events to be handled",
    WAIT_MS,
  );

  // The first time that each event was handled counts for the order: a repeated one may come later.
  const all = lines();
  expect(all).not.toContain("overlap");
  const distinct = [...new Set(all)];
  const counts = Map.groupBy(distinct.map((line) => line.split(" ")), ([lane]) => lane!);
  let acknowledged = 0;
  for (const [index, { name }] of nodes.entries()) {
    for (const [key, length] of (JSON.parse(publishers[index]!.stdout) as number[]).entries()) {
      const found = counts.get(`${name}:${key}`)?.map(([, count]) => Number(count));
      expect(found, `key ${key} of ${name}`).toEqual(Array.from({ length }, (_, count) => count));
      acknowledged += length;
    }
  }
  expect(acknowledged).toBeGreaterThanOrEqual(EVENTS);
  console.log(
    `${acknowledged} acknowledged, ${acknowledged - distinct.length} lost, ${
      all.length - distinct.length
    } duplicates; ` +
      `${ROUNDS} instances and ${ROUNDS} agents killed`,
  );
}, 3 * WAIT_MS);
