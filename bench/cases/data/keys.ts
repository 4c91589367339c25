import { readFileSync } from "node:fs";
import { join } from "node:path";
import { counted, holdsWithin, MIB, MINUTE, SECOND, sum } from "../../../lib/base/mod.ts";
import { killHomeProcesses } from "../../../test/harness/mod.ts";
import { AgentHome, type Case, compare, type LoadClient, type Measurement, takeTurns } from "../../harness/mod.ts";
import { readCosts } from "../read_process_costs.ts";
import { DataCluster, NORMAL, rowsSource, startCaller } from "./data_cluster.ts";
import { plantKeys } from "./planted_files.ts";
import { measureFailover } from "./resting_failover.ts";
import { startWorkerd } from "./workerd.ts";

const CALLERS = 64;
const ROUNDS = { warmUps: 1, rounds: 5 };
const SUSTAINED_ROUNDS = { warmUps: 6, rounds: 9 };
const ROUND_MS = 2 * SECOND;
const READ_MS_MAX = 10 * MINUTE;

/** Like `rowsSource`, with a database for each name. */
const KEYED_SOURCE = `import { keyedDatabase, method } from "cell";
const db = keyedDatabase(["CREATE TABLE rows (text)"]);
export const greet = method({ shardBy: "name" }, ({ name }: { name: string }): { greeting: string } => {
  db().query("INSERT INTO rows VALUES (?)").run(name.padEnd(100));
  return { greeting: "Hello, " + name + "!" };
});
`;

const writes: Case = {
  name: "keys-writes",
  summary: "writes to 10,000 keys at random, alone and with three copies, beside workerd's Durable Objects",
  needsBinary: true,
  async measure(context) {
    const keys = 10_000;
    const ratesOn = async (nodes: number): Promise<number[]> => {
      context.progress(`Cell on ${counted(nodes, "node")}`);
      const cluster = await DataCluster.start(context, nodes);
      const rates = await sustainedRates(await keyedCaller(cluster, keys), keys);
      await Promise.all(cluster.homes.map(({ home }) => killHomeProcesses(home)));
      return rates;
    };
    const alone = await ratesOn(1);
    const copied = await ratesOn(3);
    context.progress("workerd");
    const caller = await startCaller(await AgentHome.up(context), await startWorkerd(context, keys), "http_client.ts");
    const workerd = await sustainedRates(caller, keys);
    const about = { unit: "writes/s", reference: "Durable Objects" };
    return [
      compare({ ours: alone, reference: workerd }, {
        ...about,
        metric: "10,000 keys, one node",
        target: { ratioMin: 2 },
      }),
      compare({ ours: copied, reference: workerd }, { ...about, metric: "10,000 keys, three copies" }),
    ];
  },
};

const cpu: Case = {
  name: "keys-cpu",
  summary: "the CPU time of all nodes for a write to one of 1,000 keys with three copies, beside a row in one file",
  needsBinary: true,
  async measure(context) {
    const keys = 1000;
    const cluster = await DataCluster.start(context, 3);
    const keyed = await keyedCaller(cluster, keys);
    const plain = await startCaller(await cluster.deploy("plain", rowsSource(NORMAL)), "plain");
    await touchKeys(keyed, keys);
    const agents = await Promise.all(cluster.homes.map((home) => home.agentPid()));
    const cpuMs = (): number => sum(agents.map((pid) => readCosts(pid).cpuMs));
    const rows: Measurement[] = [];
    for (const callers of [1, CALLERS]) {
      const cost = (client: LoadClient) => async (): Promise<number> => {
        const [beforeMs, beganMs] = [cpuMs(), performance.now()];
        const rate = await client.callsPerSecond(callers, ROUND_MS);
        return (cpuMs() - beforeMs) * 1000 / (rate * (performance.now() - beganMs) / SECOND);
      };
      rows.push(compare(await takeTurns(ROUNDS, { ours: cost(keyed), reference: cost(plain) }), {
        metric: `CPU for a write, ${callers} at once`,
        unit: "us",
        reference: "a row in one file",
        target: { ratioMax: 3 },
      }));
    }
    return rows;
  },
};

const failover: Case = {
  name: "keys-failover",
  summary: "the time to fail over, and the owner's memory, with 100,000 keys beside ten",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    await touchKeys(await keyedCaller(cluster, 10), 10);
    const folder = context.resources.temporaryDirectory();
    await cluster.homes[0]!.cell("data", "pull", "rows", folder, "--key", "0");
    const few = await measureFailover(cluster);
    await few.killed.cell("up");
    await cluster.untilInSync("rows");
    context.progress("writing the databases");
    await Promise.all(cluster.homes.map(({ home }) => killHomeProcesses(home)));
    const bytes = readFileSync(join(folder, "0.sqlite"));
    for (const { home } of cluster.homes) await plantKeys(home, "rows", 100_000, bytes);
    context.progress("the nodes read the databases");
    await Promise.all(cluster.homes.map((home) => home.cell("up")));
    await holdsWithin(READ_MS_MAX, async () => await cluster.ownerInSync("rows") !== undefined, {
      intervalMs: 2 * SECOND,
    });
    const many = await measureFailover(cluster);
    const reference = "ten keys";
    return [{
      metric: "100,000 keys: no answers after the owner's death",
      unit: "s",
      value: many.ms / SECOND,
      reference,
      referenceValue: few.ms / SECOND,
      target: { ratioMax: 1.2 },
    }, {
      metric: "100,000 keys: memory of the owner's agent and worker",
      unit: "MiB",
      value: many.bytes / MIB,
      reference,
      referenceValue: few.bytes / MIB,
      target: { valueMax: 150 },
    }];
  },
};

/** The costs of `keyedDatabase`. */
export const KEY_CASES: readonly Case[] = [writes, cpu, failover];

async function keyedCaller(cluster: DataCluster, keys: number): Promise<LoadClient> {
  return await startCaller(await cluster.deploy("rows", KEYED_SOURCE), "rows", "keyed_client.ts", String(keys));
}

/**
 * Creates the keys, and measures without a pause. The sides cannot take turns here: workerd closes an object 10 s after
 * its use, so that work would fall into the turns of the others.
 */
async function sustainedRates(client: LoadClient, keys: number): Promise<number[]> {
  await touchKeys(client, keys);
  return (await takeTurns(SUSTAINED_ROUNDS, { rates: () => client.callsPerSecond(CALLERS, ROUND_MS) })).rates;
}

/** Makes at least as many calls as there are keys, after which each key has a database. */
async function touchKeys(client: LoadClient, keys: number): Promise<void> {
  for (let calls = 0; calls < keys;) calls += await client.callsPerSecond(CALLERS, SECOND);
}
