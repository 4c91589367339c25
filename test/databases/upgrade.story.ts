/** `cell db upgrade` of a service whose only volume is its folder, as `cell import` writes it. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

const FILE = "cells/postgres/cell.toml";
const STATE = "SELECT current_setting('server_version_num')::int / 10000 AS major, count(*), max(id) FROM orders";
/** PostgreSQL 17 has removed this column, so that the load fails at the view. */
const OUTDATED = "CREATE VIEW outdated AS SELECT checkpoints_timed FROM pg_stat_bgwriter";

test.skipIf(lacksShop())("a failed load goes back, an interrupted one goes on, and the old folder stays", async () => {
  const narrow = (text: string): string => text.replace('"/var/lib/postgresql"', '"/var/lib/postgresql/data"');
  await using shop = await Shop.start(1, "postgres:15", (one) => one.edit(FILE, narrow));
  const settings = (): string => readFileSync(join(shop.folder, FILE), "utf8");
  const written = settings();
  await shop.ok(
    ["db", "shell"],
    `CREATE TABLE orders (id serial PRIMARY KEY, item text);
    INSERT INTO orders (item) SELECT md5(n::text) || 'ä' FROM generate_series(1, 50000) n;
    CREATE ROLE reader; CREATE DATABASE archive OWNER reader; ${OUTDATED};`,
  );
  await shop.ok([
    "exec",
    "shop-postgres",
    "--",
    "sh",
    "-c",
    `echo "timezone = 'Asia/Tokyo'" >>"$PGDATA/postgresql.conf"`,
  ]);
  const upgrade = ["db", "upgrade", "--to", "18"];

  expect((await shop.cell(["db", "upgrade", "--to", "14"])).stderr).toContain("it is 15 already");
  const withoutImage = await shop.cell(upgrade);
  expect(withoutImage.exit).not.toBe(0);
  expect(withoutImage.stderr).not.toContain("stopped\n");
  expect(settings()).toBe(written);

  await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
  expect(await shop.cell(upgrade))
    .toMatchObject({ exit: 1, stderr: expect.stringMatching(/the load failed: .*ERROR.*PostgreSQL 15 runs again/s) });
  expect(settings()).toBe(written);
  expect(await shop.query(STATE)).toBe("15,50000,50000");

  await shop.query("DROP VIEW outdated");
  const running = shop.node.start(upgrade, { cwd: shop.folder });
  await running.until(() => running.stderr.includes("loading the dump"), "the load", 4 * MINUTE);
  await running.kill();
  expect(settings()).toBe(written);
  await shop.ok(upgrade);
  await shop.query("INSERT INTO orders (item) VALUES ('new')");
  expect(await shop.query(STATE)).toBe("18,50001,50001");
  expect(await shop.query("SHOW timezone")).toBe("Asia/Tokyo");
  expect(await shop.query("SELECT datdba::regrole::text FROM pg_database WHERE datname = 'archive'")).toBe("reader");
  expect((await shop.ok(upgrade)).stderr).toContain("it is PostgreSQL 18 already");
  expect((await shop.ok(["exec", "shop-postgres", "--", "find", "/var/lib/postgresql", "-name", "dump.sql"])).stdout)
    .toBe("");

  await shop.ok(["deploy", "."]);
  expect(await shop.query(STATE)).toBe("18,50001,50001");
  shop.edit(FILE, () => written);
  for (const args of [["deploy", ".", "--yes"], ["rollback", "shop-postgres"]]) {
    const { exit, stderr } = await shop.cell(args);
    expect(stderr).toMatch(/from PostgreSQL 18 to 15 and to another data folder.*cell db upgrade/);
    expect(exit).not.toBe(0);
  }
  expect(await shop.query(STATE)).toBe("18,50001,50001");
  await shop.ok(["rollback", "shop-postgres", "--yes"]);
  expect(await shop.query(STATE)).toBe("15,50000,50000");
}, 12 * MINUTE);
