/** `cell db upgrade` after somebody has tried to start the new version before its load. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

test.skipIf(lacksShop())("the new version does not start empty, and the next run finishes the upgrade", async () => {
  await using shop = await Shop.start(1, "postgres:15");
  await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
  await shop.query("CREATE TABLE earlier AS SELECT 1 AS id");
  const upgrade = ["db", "upgrade", "--to", "18"];
  const running = shop.node.start(upgrade, { cwd: shop.folder });
  await running.until(() => running.stderr.includes("loading the dump"), "the load", 4 * MINUTE);
  await running.kill();
  // The load may have begun before the signal came.
  await shop.ok(["exec", "shop-postgres", "--", "sh", "-c", 'rm -rf "$PGDATA"']);
  const { exit, stderr } = await shop.cell(["restart", "shop-postgres"]);
  expect(stderr).toContain("cell db upgrade shop-postgres --to 18");
  expect(exit).not.toBe(0);

  await shop.ok(upgrade);
  expect(await shop.query("SELECT current_setting('server_version_num')::int / 10000, * FROM earlier")).toBe("18,1");
}, 8 * MINUTE);
