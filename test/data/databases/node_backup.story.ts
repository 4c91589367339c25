/** @soak 15 minutes */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools, SOAK_LIMIT_MS, soakSize } from "../../../lib/base/testing/mod.ts";
import { ClusterNode, HomeStage, until, whyNoHomeStage } from "../../harness/mod.ts";
import { postgresService } from "./postgres_service.ts";
import { removeSegmentsAfterAll } from "./shared_memory.ts";
import { postgresFolder } from "./tools.ts";

const ROUNDS = soakSize(3, 20);
/** The user of a home stage's agents. PostgreSQL refuses to run as root. */
const NOBODY = 65_534;

/** Each of pgbench's transactions adds one amount to all four tables. */
const IS_BALANCED = `SELECT count(DISTINCT total) = 1 FROM (
  SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL SELECT sum(tbalance) FROM pgbench_tellers UNION ALL
  SELECT sum(bbalance) FROM pgbench_branches UNION ALL SELECT sum(delta) FROM pgbench_history) totals`;
const COUNT = "SELECT count(*) FROM pgbench_history";

/** The arguments of `cell` that run a script with PostgreSQL's clients. The pid file has the server's port. */
function withClients(script: string): string[] {
  const settings =
    `PATH=${postgresFolder()}:$PATH PGHOST=127.0.0.1 PGUSER=postgres PGPORT=$(sed -n 4p db/postmaster.pid)`;
  return ["exec", "pg", "--", "sh", "-ec", `export ${settings}\n${script}`];
}

/** Starts PostgreSQL on restored files, checks them, and returns the number of transactions that they have. */
async function checkedCount(home: string): Promise<number> {
  const script = `export PATH=${postgresFolder()}:$PATH PGHOST=${home} PGUSER=postgres PGDATA=${home}/data/pg/db
    rm "$PGDATA/postmaster.pid"
    trap 'pg_ctl stop -m immediate >&2' EXIT
    pg_ctl start -t 600 -l ${home}/log -o "-h '' -k ${home} -c fsync=off" >&2 || cat ${home}/log >&2
    pg_amcheck --install-missing --heapallindexed --parent-check postgres >&2
    psql -At -c "${IS_BALANCED}" -c "${COUNT}"`;
  const { exitCode, stdout, stderr } = await Bun
    .$`setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups sh -ec ${script}`.cwd(home).quiet().nothrow();
  expect(exitCode, stderr.toString()).toBe(0);
  const [isBalanced, count] = stdout.toString().split("\n");
  expect(isBalanced).toBe("t");
  return Number(count);
}

removeSegmentsAfterAll();

test.skipIf(whyNoHomeStage() !== undefined || lacksTools("pg_ctlcluster"))(
  "each cell backup of PostgreSQL under pgbench and forced checkpoints restores, and passes pg_amcheck",
  async () => {
    await using stage = await HomeStage.start({ nodes: { vps: {} } });
    const vps = stage.node("vps");
    for (const [name, text] of Object.entries(postgresService())) vps.write(`pg/${name}`, text);
    await vps.token();
    await vps.ok(["deploy", "./pg"]);
    await vps.ok(withClients("pgbench -i"));
    vps.start(withClients("pgbench -n -c 4 -R 200 -T 86400"));
    const checkpoints = vps.start(withClients("printf '%s\\n' CHECKPOINT '\\watch 0.2' | psql -q"));
    const transactions = async (): Promise<number> =>
      Number((await vps.ok(withClients(`psql -Atc "${COUNT}"`))).stdout);

    let restoredCount = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const before = await until(async () => {
        const count = await transactions();
        return count > restoredCount ? count : undefined;
      }, "pgbench to go on");
      const backup = await vps.ok(["backup", "node.backup", "--keys"]);
      await using fresh = new ClusterNode("fresh", { host: { address: "", command: vps.command, user: NOBODY } });
      const restore = await fresh.ok(["restore", join(vps.folder, "node.backup")]);
      restoredCount = await checkedCount(fresh.home);
      expect(restoredCount, `round ${round}`).toBeGreaterThanOrEqual(before);
      expect(backup.stderr + restore.stderr).not.toContain("may not start");
    }
    expect(checkpoints.stderr).toBe("");
  },
  Math.max(SOAK_LIMIT_MS, 8 * MINUTE),
);
