/** PostgreSQL with `trust_fsync` on three nodes, beside PostgreSQL with two synchronous standbys on the same hosts. */
import { readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { KIB } from "../../../lib/base/mod.ts";
import { POSTGRES_OPTIONS } from "../../../lib/package/databases/mod.ts";
import { postgresFolder } from "../../../test/data/databases/tools.ts";
import { Wan, whyNoWan } from "../../../test/harness/mod.ts";
import {
  type Case,
  type CaseContext,
  compare,
  freePort,
  type Measurement,
  runTool,
  skipsWithout,
  takeTurns,
} from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster } from "./data_cluster.ts";
import { AS_USER, deployPostgres } from "./deploy_postgres.ts";

const ROUNDS = { warmUps: 0, rounds: 5 };
const RUN_SECONDS = 2;
/** The runtime compiles the code of a commit only after some hundred of them. */
const WARM_UP_SECONDS = 10;
/** The targets as shares of the standbys' rate. Where the round trip dominates, the design allows 0.5 with many clients. */
const RATIO_MIN = { oneClient: 0.35, near: 0.6, far: 0.45 };
const LARGE_RATIO_MIN = 0.7;
/** pgbench's scales for about 30 MB, 100 MB and 1 GB. */
const SCALE = { small: 2, medium: 7, large: 67 };
const STANDBYS = "two synchronous standbys";

/** A port on the loopback interface of a host. `launcher` runs a command there. */
interface Endpoint {
  readonly launcher: readonly string[];
  readonly port: number;
}

function client({ launcher, port }: Endpoint, program: string, ...args: string[]): Promise<string> {
  const env = { PGHOST: "127.0.0.1", PGPORT: String(port), PGUSER: "postgres" };
  return runTool([...launcher, join(postgresFolder(), program), ...args], "/", env);
}

async function fill(endpoint: Endpoint, scale: number): Promise<void> {
  await until("PostgreSQL", () => client(endpoint, "pg_isready").catch(() => undefined));
  await client(endpoint, "pgbench", "--initialize", "--init-steps=dtGvp", `--scale=${scale}`);
  await client(endpoint, "psql", "-c", "CHECKPOINT");
}

/**
 * After a checkpoint, PostgreSQL logs each page whole at its first change. So this changes all pages first, or else the slower
 * side would still log them while it is measured. With two clients each commit has its own sync.
 */
async function warmUp(endpoint: Endpoint): Promise<void> {
  const update = "UPDATE pgbench_accounts SET abalance = 0 WHERE aid % 20 = 0";
  await client(endpoint, "psql", "-c", update, "-c", "VACUUM pgbench_accounts");
  await pgbench(endpoint, 2, WARM_UP_SECONDS);
}

async function sentBytes({ launcher }: Endpoint): Promise<number> {
  const links = JSON.parse(await runTool([...launcher, "ip", "-j", "-s", "link"], "/")) as {
    ifname: string;
    stats64: { tx: { bytes: number } };
  }[];
  return links.reduce((sum, { ifname, stats64 }) => ifname === "lo" ? sum : sum + stats64.tx.bytes, 0);
}

function machineCpuMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}

/** Runs `pgbench -N`. Returns its rate, and for each transaction the KiB that the host has sent and the CPU time of all. */
async function pgbench(
  endpoint: Endpoint,
  clients: number,
  seconds = RUN_SECONDS,
): Promise<{ rate: number; kib: number; cpuMs: number }> {
  const before = { bytes: await sentBytes(endpoint), cpuMs: machineCpuMs() };
  const output = await client(endpoint, "pgbench", "-nN", `--client=${clients}`, `--time=${seconds}`);
  const count = Number(/processed: (\d+)/.exec(output)![1]);
  return {
    rate: Number(/tps = ([\d.]+)/.exec(output)![1]),
    cpuMs: (machineCpuMs() - before.cpuMs) / count,
    kib: (await sentBytes(endpoint) - before.bytes) / count / KIB,
  };
}

/** Deploys PostgreSQL, and returns its ports on the owner: one of `cell forward`, and its own, which has no gate. */
async function startOurs(
  context: CaseContext,
  cluster: DataCluster,
  wan?: Wan,
): Promise<{ gated: Endpoint; direct: Endpoint }> {
  const { resources, binary } = context;
  await deployPostgres(context, cluster);
  const owner = await cluster.untilInSync("pg");
  const launcher = wan?.on(cluster.homes.indexOf(owner), []) ?? [];
  const port = freePort();
  resources.start([...launcher, binary, "forward", "pg", String(port)], { env: { CELL_HOME: owner.home } });
  const ownPort = Number(readFileSync(join(owner.home, "data/pg/db/postmaster.pid"), "utf8").split("\n")[3]);
  return { gated: { launcher, port }, direct: { launcher, port: ownPort } };
}

async function startStandbys({ resources }: CaseContext, wan: Wan): Promise<Endpoint> {
  const top = resources.temporaryDirectory();
  const primary = { launcher: wan.on(0, []), port: 5432 };
  const on = (site: number, program: string, ...args: string[]): string[] =>
    wan.on(site, [...AS_USER, join(postgresFolder(), program), "-D", join(top, String(site)), ...args]);
  const start = (site: number): unknown =>
    resources.start(on(site, "postgres", ...POSTGRES_OPTIONS, "-h", "0.0.0.0", "-k", ""));
  await runTool(on(0, "initdb", "-U", "postgres", "--auth=trust", "--locale=C"), top);
  writeFileSync(join(top, "0/pg_hba.conf"), "host replication all all trust\n", { flag: "a" });
  start(0);
  await fill(primary, SCALE.small);
  for (const site of [1, 2]) {
    await runTool(on(site, "pg_basebackup", "-h", wan.hosts[0]!.address, "-U", "postgres", "-R", "-c", "fast"), top);
    start(site);
  }
  await client(
    primary,
    "psql",
    "-c",
    "ALTER SYSTEM SET synchronous_standby_names = '2 (*)'",
    "-c",
    "SELECT pg_reload_conf()",
  );
  const query = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'";
  await until("the standbys", async () => await client(primary, "psql", "-Atc", query) === "2\n" || undefined);
  return primary;
}

function besideStandbys(rttMs: number, ratioMinOfMany: number): Case {
  return {
    name: `data-postgres-${rttMs}ms`,
    summary: `pgbench with trust_fsync on three nodes ${rttMs} ms apart, beside synchronous standbys`,
    needsBinary: true,
    async measure(context) {
      if (skipsWithout(context, "pg_ctlcluster")) return [];
      if (whyNoWan() !== undefined) return (context.progress(`skipped: ${whyNoWan()}`), []);
      await using wan = await Wan.start([[0, rttMs, rttMs], [rttMs, 0, rttMs], [rttMs, rttMs, 0]]);
      const cluster = await DataCluster.onLine(context, wan);
      const { gated, direct } = await startOurs(context, cluster, wan);
      await fill(gated, SCALE.small);
      const primary = await startStandbys(context, wan);
      for (const endpoint of [gated, primary]) await warmUp(endpoint);
      const measurements: Measurement[] = [];
      for (const clients of [1, 16]) {
        const samples = await takeTurns(ROUNDS, {
          ours: () => cluster.untilInSync("pg").then(() => pgbench(gated, clients)),
          theirs: () => pgbench(primary, clients),
          ungated: () => pgbench(direct, clients),
        });
        const row = (metric: string, unit: string, key: "rate" | "kib" | "cpuMs", side = samples.ours): Measurement =>
          compare(
            { ours: side.map((one) => one[key]), reference: samples.theirs.map((one) => one[key]) },
            { metric: `${metric}, ${clients} at once`, unit, reference: STANDBYS },
          );
        measurements.push(
          {
            ...row("commits", "1/s", "rate"),
            target: { ratioMin: clients > 1 ? ratioMinOfMany : RATIO_MIN.oneClient },
          },
          row("commits at the program's own port", "1/s", "rate", samples.ungated),
          row("sent for a commit", "KiB", "kib"),
          row("CPU time for a commit", "ms", "cpuMs"),
        );
      }
      return measurements;
    },
  };
}

const bySize: Case = {
  name: "data-postgres-size",
  summary: "commits of one client with open_files on three nodes, with 1 GB beside 100 MB",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "pg_ctlcluster")) return [];
    const cluster = await DataCluster.start(context, 3);
    const { gated } = await startOurs(context, cluster);
    const rateAt = async (scale: number): Promise<number> => {
      await fill(gated, scale);
      await cluster.untilInSync("pg");
      await pgbench(gated, 1, WARM_UP_SECONDS);
      return (await pgbench(gated, 1)).rate;
    };
    const referenceValue = await rateAt(SCALE.medium);
    const value = await rateAt(SCALE.large);
    return [{
      metric: "commits with 1 GB",
      unit: "1/s",
      value,
      reference: "100 MB",
      referenceValue,
      target: { ratioMin: LARGE_RATIO_MIN },
    }];
  },
};

export const POSTGRES_CASES: readonly Case[] = [
  besideStandbys(0, RATIO_MIN.near),
  besideStandbys(10, RATIO_MIN.far),
  bySize,
];
