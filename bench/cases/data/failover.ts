/** The time without service after the owner's death, with default settings. */
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { processesOf } from "../../../test/harness/mod.ts";
import {
  type Case,
  type CaseContext,
  type ClusterHome,
  compare,
  freePort,
  type Measurement,
  median,
  skipsWithout,
  takeTurns,
} from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster, NORMAL, rowsSource } from "./data_cluster.ts";
import { deployPostgres } from "./deploy_postgres.ts";
import { outageSecs, postgresOutageSecs } from "./outage.ts";
import { patroniOutageSecs } from "./patroni.ts";

const ROUNDS = { warmUps: 0, rounds: 3 };
const SQLITE_SECS_MAX = 6;
const POSTGRES_SECS_MAX = 7;

/** Waits until any node may be lost, and lets the owner or another node lead the store. Returns the owner and another node. */
async function arrange(cluster: DataCluster, service: string, isLeader: boolean): Promise<[ClusterHome, ClusterHome]> {
  return await until("the store's leader", async () => {
    const owner = await cluster.untilInSync(service);
    const other = cluster.homes.find((home) => home !== owner)!;
    const leader = cluster.names.get(isLeader ? owner : other)!;
    const members = JSON.parse(await other.cell("consensus", "members", "--json").catch(() => "[]")) as MemberStatus[];
    const voters = members.filter(({ role, is_reachable }) => role !== "learner" && is_reachable);
    if (voters.length < cluster.homes.length) return undefined;
    if (voters.some(({ role, node }) => role === "leader" && node === leader)) return [owner, other];
    // A member that has not caught up is refused, and the next look tries again.
    return void await other.cell("consensus", "transfer", leader).catch(() => {});
  });
}

const sqlite: Case = {
  name: "data-failover-sqlite",
  summary: "the wait for a write after the death of a SQLite service's owner",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    await cluster.deploy("rows", rowsSource(NORMAL));
    const lose = (isLeader: boolean) => async (): Promise<number> => {
      const [owner, other] = await arrange(cluster, "rows", isLeader);
      const write = (): Promise<string> => other.cell("call", "rows", "greet", "name=x");
      await write();
      const secs = await outageSecs(processesOf(owner.home), write);
      context.progress(`${secs.toFixed(1)} s without the ${isLeader ? "leading " : ""}owner`);
      await owner.cell("up");
      return secs;
    };
    const { follower, leader } = await takeTurns(ROUNDS, { follower: lose(false), leader: lose(true) });
    const row = (metric: string, samples: number[]): Measurement => ({
      metric,
      unit: "s",
      value: median(samples),
      reference: "the target",
      referenceValue: SQLITE_SECS_MAX,
      target: { valueMax: SQLITE_SECS_MAX },
    });
    return [row("no answers after the owner's death", follower), row("the same, if it led the store", leader)];
  },
};

async function cellOutageSecs(context: CaseContext): Promise<number> {
  const { resources, binary } = context;
  const cluster = await DataCluster.start(context, 3);
  await deployPostgres(context, cluster);
  const [owner, other] = await arrange(cluster, "pg", true);
  const port = freePort();
  resources.start([binary, "forward", "pg", String(port)], { env: { CELL_HOME: other.home } });
  const secs = await postgresOutageSecs(context, { port, laterPorts: [port], pids: () => processesOf(owner.home) });
  await Promise.all(cluster.homes.filter((home) => home !== owner).map((home) => home.cell("down")));
  return secs;
}

const postgres: Case = {
  name: "data-failover-postgres",
  summary: "the wait for a commit after the death of a loaded PostgreSQL, beside Patroni",
  needsBinary: true,
  async measure(context) {
    if (["pg_ctlcluster", "python3", "micromamba"].some((tool) => skipsWithout(context, tool))) return [];
    const samples = { ours: [await cellOutageSecs(context)], reference: [await patroniOutageSecs(context)] };
    return [compare(samples, {
      metric: "no commits after the death of the owner, which led the store",
      unit: "s",
      reference: "Patroni, ttl 20",
      target: { valueMax: POSTGRES_SECS_MAX, ratioMax: 0.5 },
    })];
  },
};

export const FAILOVER_CASES: readonly Case[] = [sqlite, postgres];
