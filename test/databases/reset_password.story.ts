/** The scripts that give a database's files the password of its service. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { MARIADB, POSTGRES, scriptCommand } from "../../lib/package/databases/mod.ts";
import { lacksShop, Shop } from "./shop.ts";

test.skipIf(lacksShop()).each([
  [POSTGRES.image, POSTGRES, "ALTER ROLE postgres PASSWORD 'unknown'"],
  [MARIADB.image, MARIADB, "SET PASSWORD = PASSWORD('unknown')"],
])("%s gets its password back without the present one", async (image, database, change) => {
  await using shop = await Shop.start(1, image);
  const service = `shop-${database.name}`;
  await shop.query(change);
  await expect(shop.query("SELECT 1")).rejects.toThrow(/password/);
  await shop.ok(["stop", service]);
  await shop.ok(["exec", service, "--", ...scriptCommand(database, database.resetPassword!)]);
  await shop.ok(["restart", service]);
  expect(await shop.query("SELECT 6 * 7")).toBe("42");
  expect((await shop.ok(["exec", service, "--", ...scriptCommand(database, database.shell)], "SELECT 6 * 7")).stdout)
    .toContain("42");
}, 5 * MINUTE);

test.skipIf(lacksShop())("pgbench", async () => {
  await using shop = await Shop.start(3);
  await using pgbench = await shop.startPgbench();
  await using requests = shop.startRequests();
  await shop.query("SELECT 1");
  await requests.end();
  const count = await pgbench.end();
  expect(await shop.query("SELECT count(*) FROM pgbench_history")).toBe(String(count));
}, 5 * MINUTE);
