/** `cell db upgrade` after somebody has started the new version before its load. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import { lacksShop, Shop } from "./shop.ts";

test.skipIf(lacksShop())("the upgrade leaves no writes behind by itself, and says how to go back", async () => {
  await using shop = await Shop.start(1, "postgres:15");
  await shop.registry.push(join(IMAGES_FOLDER, "postgres-18"), "public/postgres:18");
  await shop.query("CREATE TABLE earlier AS SELECT 1");
  const upgrade = ["db", "upgrade", "--to", "18"];
  const running = shop.node.start(upgrade, { cwd: shop.folder });
  await running.until(() => running.stderr.includes("loading the dump"), "the load", 4 * MINUTE);
  await running.kill();
  // The load may have begun before the signal came.
  await shop.ok(["exec", "shop-postgres", "--", "sh", "-c", 'rm -rf "$PGDATA"']);
  await shop.ok(["restart", "."]);
  await shop.query("CREATE TABLE later AS SELECT 2");

  const { exit, stderr } = await shop.cell(upgrade);
  expect(stderr).toContain("it was started before the load");
  expect(exit).toBe(1);
  expect(await shop.query("TABLE later")).toBe("2");
  await shop.ok([.../cell (rollback [^,]+),/.exec(stderr)![1]!.split(" "), "--yes"]);
  expect(await shop.query("TABLE earlier")).toBe("1");
}, 8 * MINUTE);
