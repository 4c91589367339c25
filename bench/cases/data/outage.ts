/** Times the outage after a machine's death, in the same way for Cell and for its reference. */
import { join } from "node:path";
import { MINUTE, MS, SECOND, succeeds } from "../../../lib/base/mod.ts";
import { postgresFolder } from "../../../test/data/databases/tools.ts";
import { type CaseContext, runTool } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";

const ATTEMPT_MS = 250 * MS;
const OUTAGE_MS_MAX = 1 * MINUTE;
const LOAD_MS = 20 * SECOND;

/**
 * Stops these processes, so that they are silent like a machine without power. Returns the time until an attempt to
 * `write` succeeds, and then kills them. Attempts overlap, because one that has reached the dead machine hangs.
 */
export async function outageSecs(pids: readonly number[], write: () => Promise<unknown>): Promise<number> {
  const signal = (name: NodeJS.Signals): void => pids.forEach((pid) => succeeds(() => process.kill(pid, name)));
  signal("SIGSTOP");
  const stoppedAtMs = performance.now();
  let outageMs: number | undefined;
  try {
    while (outageMs === undefined) {
      if (performance.now() - stoppedAtMs > OUTAGE_MS_MAX) throw new Error("no write succeeds after the death");
      // Attempts fail for as long as the outage lasts.
      write().then(() => outageMs ??= performance.now() - stoppedAtMs, () => {});
      await Bun.sleep(ATTEMPT_MS);
    }
    return outageMs / SECOND;
  } finally {
    signal("SIGKILL");
  }
}

/** A PostgreSQL with copies, on the loopback interface. */
export interface ReplicatedPostgres {
  readonly port: number;
  /** The ports at which it may take commits after the death. */
  readonly laterPorts: readonly number[];
  /** The processes of the machine that takes the commits now. */
  pids(): number[];
}

/** Like `outageSecs`, in the middle of `pgbench` with 16 clients on 100 MB. */
export async function postgresOutageSecs(
  { resources }: CaseContext,
  { port, laterPorts, pids }: ReplicatedPostgres,
): Promise<number> {
  const env = { PGHOST: "127.0.0.1", PGPORT: String(port), PGUSER: "postgres" };
  const run = (program: string, ...args: string[]) => runTool([join(postgresFolder(), program), ...args], "/", env);
  await until("PostgreSQL", () => run("pg_isready").catch(() => undefined));
  await run("pgbench", "--initialize", "--init-steps=dtGvp", "--scale=7");
  await run("psql", "-c", "CHECKPOINT");
  const load = resources.start([join(postgresFolder(), "pgbench"), "-nN", "--client=16", "--time=600"], { env });
  await Bun.sleep(LOAD_MS);
  load.assertRunning();
  const secs = await outageSecs(pids(), () => Promise.any(laterPorts.map(commit)));
  await load.stop();
  return secs;
}

async function commit(port: number): Promise<void> {
  await using sql = new Bun.SQL({ adapter: "postgres", hostname: "127.0.0.1", port, username: "postgres", max: 1 });
  await sql`INSERT INTO pgbench_history (tid) VALUES (0)`;
}
