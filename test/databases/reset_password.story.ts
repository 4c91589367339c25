/** `cell db rotate-password` of a stopped database whose files have an unknown password, as after a restore. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksShop, Shop } from "./shop.ts";

test.skipIf(lacksShop()).each([
  ["postgres:18", "ALTER ROLE postgres PASSWORD 'unknown'"],
  ["mariadb:10.11", "SET PASSWORD = PASSWORD('unknown')"],
])("%s gets a password without the present one", async (image, change) => {
  await using shop = await Shop.start(1, image);
  await shop.query(change);
  await expect(shop.query("SELECT 1")).rejects.toThrow(/password/);
  await shop.ok(["stop", "."]);
  await shop.ok(["db", "rotate-password"]);
  await shop.ok(["restart", "."]);
  expect(await shop.query("SELECT 6 * 7")).toBe("42");
  expect(await shop.logsIn("unknown")).toBe(false);
}, 5 * MINUTE);
