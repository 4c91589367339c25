import { expect, test } from "bun:test";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../../harness/mod.ts";
import { postgresService } from "./postgres_service.ts";
import { removeSegmentsAfterAll } from "./shared_memory.ts";
import { postgresFolder } from "./tools.ts";

async function deploy(node: ClusterNode, place: string): Promise<void> {
  const files = postgresService();
  node.write("pg/start.sh", files["start.sh"]);
  // The first before_release on a node is intercepted too, so it has a write log.
  const settings = files["cell.toml"].replace(
    "\n",
    '\nbefore_release = ["sh", "-c", "sync .; ls {data}/.writes.here/*"]\n',
  );
  node.write("pg/cell.toml", `${settings}copies = 1\nbackup = "${place}"\n`);
  await node.token();
  await node.ok(["secret", "set", "pg", "CELL_BACKUP_KEY", "--new"], { stdin: "the key of the lost cluster" });
  await node.ok(["deploy", "./pg"]);
}

/** Runs one of PostgreSQL's clients. The pid file has its port. */
async function client(node: ClusterNode, ...command: string[]): Promise<string> {
  const script =
    `export PATH=${postgresFolder()}:$PATH PGHOST=127.0.0.1 PGUSER=postgres PGPORT=$(sed -n 4p db/postmaster.pid)
    exec "$@"`;
  return (await node.ok(["exec", "pg", "--", "sh", "-c", script, "sh", ...command])).stdout;
}

async function untilBackedUp(node: ClusterNode): Promise<void> {
  const now = new Date();
  await until(async () => {
    const { owned } = await node.ask<NodeDataStatus>("dataStatus", "pg");
    return new Date(owned?.backup?.completeAt ?? 0) > now;
  }, "a complete backup");
}

removeSegmentsAfterAll();

test.skipIf(whyNoHomeStage() !== undefined || lacksTools("pg_ctlcluster"))(
  "a dropped table of PostgreSQL comes back by cell data restore --at on a new cluster, and pg_amcheck passes",
  async () => {
    using parts = new DisposableStack();
    const place = parts.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
    chmodSync(place, 0o777);
    let at: string;
    {
      await using stage = await HomeStage.start({ nodes: { vps: {} } });
      const lost = stage.node("vps");
      await deploy(lost, place);
      await client(
        lost,
        "psql",
        "-c",
        "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders SELECT generate_series(1, 5000)",
      );
      await untilBackedUp(lost);
      at = new Date().toISOString();
      await client(lost, "psql", "-c", "DROP TABLE orders", "-c", "CHECKPOINT");
      await untilBackedUp(lost);
      await stage.cutPower("vps");
    }
    await using stage = await HomeStage.start({ nodes: { vps: {} } });
    const fresh = stage.node("vps");
    await deploy(fresh, place);
    await fresh.ok(["data", "restore", "pg", "--at", at, "--yes"]);
    expect(await client(fresh, "psql", "-Atc", "SELECT count(*) FROM orders")).toBe("5000\n");
    expect(await client(fresh, "pg_amcheck", "--install-missing", "--heapallindexed", "postgres")).toBe("");
  },
  6 * MINUTE,
);
