/**
 * The chores of PostgreSQL on three nodes, from a laptop, while pgbench runs.
 *
 * @not in CI
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { CommandMachine, lacksSsh, SshServer } from "../harness/mod.ts";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

const ROWS = ["accounts", "branches", "tellers", "history"]
  .map((name) => `SELECT count(*), md5(string_agg(t::text, '' ORDER BY t::text COLLATE "C")) FROM pgbench_${name} t;`)
  .join("\n");

test.skipIf(lacksShop() || lacksSsh())(
  "a rotation fails no request, and an upgrade from 15 to 18 keeps every row",
  async () => {
    await using shop = await Shop.start(3, "postgres:15");
    await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
    await using laptop = new CommandMachine();
    await using ssh = SshServer.of(shop.node);
    const db = async (line: string, stdin = ""): Promise<string> => {
      const args = ["db", ...line.split(" "), "--remote", "vps"];
      const { exit, stdout, stderr } = await laptop.cell(args, { cwd: shop.folder, env: ssh.env, stdin });
      expect(exit, stderr).toBe(0);
      return stdout;
    };
    const started = "SELECT pg_postmaster_start_time()::text";
    const [before, since] = [await shop.url(), await shop.query(started)];

    await using pgbench = await shop.startPgbench();
    await using requests = shop.startRequests();
    expect(JSON.parse(await db("rotate-password --json")))
      .toEqual({ service: "shop-postgres", secret: "POSTGRES_APP_PASSWORD", users: ["shop"] });
    expect(await requests.end()).toBeGreaterThan(0);
    const transactions = await pgbench.end();
    expect(await shop.query("SELECT count(*) FROM pgbench_history")).toBe(String(transactions));
    expect(await shop.query(started)).toBe(since);
    expect((await shop.url()).password).not.toBe(before.password);
    expect(await shop.logsIn(before.password)).toBe(false);

    const rows = await db("shell", ROWS);
    expect(rows).toContain("100000");
    expect(JSON.parse(await db("upgrade --to 18 --json"))).toMatchObject({ from: 15, to: 18 });
    expect(await shop.query("SHOW server_version")).toStartWith("18.");
    expect(await db("shell", ROWS)).toBe(rows);

    const owner = await shop.untilCopied("shop-postgres");
    const other = shop.cluster.nodes.find((node) => node !== owner)!;
    await shop.ok(["move", "shop-postgres", owner.name, other.name]);
    expect(await shop.query("SELECT count(*) FROM pgbench_history")).toBe(String(transactions));
  },
  15 * MINUTE,
);
