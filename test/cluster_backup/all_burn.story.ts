/** @soak 20 minutes */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { IS_SOAK, lacksTools } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { postgresService } from "../data/databases/postgres_service.ts";
import { removeSegmentsAfterAll } from "../data/databases/shared_memory.ts";
import { postgresFolder } from "../data/databases/tools.ts";
import { lacksSeaweed, Seaweed } from "../data/fixtures/seaweed.ts";
import { asNormalUser, type ClusterNode, TestCluster, until, whyNoHomeStage } from "../harness/mod.ts";
import { busyboxImage } from "../images/kit/mod.ts";
import { deployNotes, KEY, NOTES, restore, runStepsIfLost, untilBackedUp } from "./fixtures.ts";

const PLACE = "s3://bucket/home";
const LOST_MS_MAX = MINUTE;
/** How long the others go on without the node that has set the backup up. */
const AWAY_MS = IS_SOAK ? 10 * MINUTE : LOST_MS_MAX;
/** Each of pgbench's transactions adds one amount to all four tables. */
const IS_BALANCED = `SELECT count(DISTINCT total) = 1 FROM (
  SELECT sum(abalance) AS total FROM pgbench_accounts UNION ALL SELECT sum(tbalance) FROM pgbench_tellers UNION ALL
  SELECT sum(bbalance) FROM pgbench_branches UNION ALL SELECT sum(delta) FROM pgbench_history) totals`;

/** The arguments of `cell` that run a script with PostgreSQL's clients. The pid file has the server's port. */
function withClients(script: string): string[] {
  const settings =
    `PATH=${postgresFolder()}:$PATH PGHOST=127.0.0.1 PGUSER=postgres PGPORT=$(sed -n 4p db/postmaster.pid)`;
  return ["exec", "pg", "--", "sh", "-ec", `export ${settings}\n${script}`];
}

async function query(node: ClusterNode, sql: string): Promise<string> {
  return (await node.ok(withClients(`psql -Atc "${sql}"`))).stdout.trim();
}

async function deployStarter(node: ClusterNode): Promise<void> {
  await node.ok(["new", "shop", "--app"]);
  const settings = readFileSync(join(node.folder, "shop/notes/cell.toml"), "utf8");
  node.write(
    "shop/notes/cell.toml",
    settings.replace(/^\[cell\.data\][^]*/m, `[cell.cluster]\nwhere = ["node=${node.name}"]\n`),
  );
  await node.ok(["deploy", "./shop"]);
}

removeSegmentsAfterAll();

test.skipIf(whyNoHomeStage() !== undefined || lacksSeaweed() || lacksTools("pg_ctlcluster", "bwrap", "busybox"))(
  "the first node is away, then all burn, and one restore brings back every service with all but its last minute",
  async () => {
    await using s3 = new Seaweed();
    await using cleanup = new AsyncDisposableStack();
    const user = asNormalUser(cleanup);
    await using machines = TestCluster.ofHomes({ ann: user, bob: user, cid: user, next: user });
    const [ann, bob, cid, next] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
    await ann.up();
    for (const node of [bob, cid]) await node.ok(["join", await ann.token()]);
    await untilNodeSpecsKnown([ann, bob, cid]);

    await deployStarter(ann);
    await ann.call("shop-notes", "add", "text=milk");
    const image = busyboxImage(join(bob.folder, "image"));
    bob.write("box/cell.toml", `[cell]\nimage = "oci:${image}"\ncommand = ["sleep", "1000000"]\nvolumes = ["/data"]\n`);
    await bob.ok(["deploy", "box", "--observe", "0"]);
    await bob.ok(["exec", "box", "--", "sh", "-c", "echo picture > /data/file"]);
    await bob.deploy("paused", NOTES, ["--keep", "1", "--where", "node=bob", "--observe", "0"]);
    await deployNotes(bob, "copied", "copies = 1", "--where", "node=bob");
    for (const service of ["paused", "copied"]) {
      await bob.call(service, "add", "1");
      await bob.ok(["stop", service]);
    }
    const { "cell.toml": settings, "start.sh": script } = postgresService();
    cid.write("pg/cell.toml", settings.replace(/^\[cell\.data\][^]*/m, ""));
    cid.write("pg/start.sh", script);
    await cid.ok(["deploy", "./pg"]);
    await cid.ok(withClients("pgbench -i -s 2"));
    cid.start(withClients("pgbench -n -c 4 -R 200 -T 86400"));
    cid.start(withClients("printf '%s\\n' CHECKPOINT '\\watch 1' | psql -q"));

    await s3.ready();
    const envFile = Object.entries(s3.variables).map((pair) => pair.join("=")).join("\n");
    const options = ["--env-file", ann.write(".env.s3", envFile), "--deputy", "bob", "--yes"];
    await ann.ok(["backup", "--to", PLACE, ...options], { env: KEY });
    await untilBackedUp(ann, []);
    expect((await ann.ok(["status"])).stdout).toContain(`${PLACE} is complete up to`);
    await ann.ok(["health", "--all"]);

    await ann.kill();
    const counts = new Map<number, number>();
    await until(
      async () => {
        counts.set(Date.now(), Number(await query(cid, "SELECT count(*) FROM pgbench_history")));
        return Date.now() - counts.keys().next().value! > AWAY_MS;
      },
      "transactions that must survive",
      AWAY_MS + 5 * MINUTE,
    );
    const burntAtMs = Date.now();
    await Promise.all([bob, cid].map((node) => node.kill()));
    await $`rm -rf ${ann.home} ${bob.home} ${cid.home}`;

    const source = [PLACE, "--env-file", next.write(".env.s3", envFile)] as const;
    const drill = await next.ok(["restore", ...source, "--drill", "--json"], { env: { ...KEY, TMPDIR: next.folder } });
    expect((JSON.parse(drill.stdout) as RestoreReport).services.map(({ name, state }) => `${name} ${state}`))
      .toEqual(["box up", "copied stopped", "paused stopped", "pg up", "shop-notes up", "shop-web up"]);

    await runStepsIfLost(next, await restore(next, ...source));
    expect(JSON.stringify(await next.call("shop-notes", "list"))).toContain("milk");
    expect((await next.ok(["exec", "box", "--", "cat", "/data/file"])).stdout).toBe("picture\n");
    await next.ok(withClients("pg_amcheck --install-missing --heapallindexed --parent-check postgres"));
    expect(await query(next, IS_BALANCED)).toBe("t");
    const due = [...counts].findLast(([atMs]) => atMs < burntAtMs - LOST_MS_MAX)![1];
    expect(Number(await query(next, "SELECT count(*) FROM pgbench_history"))).toBeGreaterThanOrEqual(due);
    await untilBackedUp(next, []);
    await next.ok(["health", "--all"]);
    for (const service of ["paused", "copied"]) {
      await next.ok(["restart", service]);
      expect(await next.call<number[]>(service, "list")).toEqual([1]);
    }
  },
  30 * MINUTE,
);
