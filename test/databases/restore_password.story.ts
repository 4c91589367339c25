/** A restore and a push of files from before `cell db rotate-password`. */
import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { until } from "../harness/mod.ts";
import { lacksShop, Shop } from "./shop.ts";

test.skipIf(lacksShop())("the database accepts the present password, and not the one in the files", async () => {
  await using shop = await Shop.start(1);
  const place = join(shop.node.folder, "backup");
  mkdirSync(place);
  shop.edit("cells/postgres/cell.toml", (text) => text.replace(/^\[cell\.data\].*/m, `$&\nbackup = "${place}"`));
  await shop.ok(["secret", "set", "shop-postgres", "CELL_BACKUP_KEY"], "0123456789abcdef".repeat(3));
  await shop.ok(["deploy", "."]);
  const pulled = join(shop.node.folder, "pulled");
  await shop.ok(["data", "pull", "shop-postgres", pulled]);
  const readyAt = Date.now();
  const isBackedUp = async (): Promise<boolean> => {
    const { owned } = await shop.node.ask<NodeDataStatus>("dataStatus", "shop-postgres");
    return new Date(owned?.backup?.completeAt ?? 0).getTime() > readyAt;
  };
  await until(isBackedUp, "the backup", 3 * MINUTE);
  const at = new Date().toISOString();
  const { password } = await shop.url();
  await shop.ok(["db", "rotate-password"]);

  for (const args of [["restore", "shop-postgres", "--at", at], ["push", "shop-postgres", pulled]]) {
    await shop.query("CREATE TABLE later AS SELECT 2");
    await shop.ok(["data", ...args, "--yes"]);
    expect(await shop.query("SELECT to_regclass('later') IS NULL")).toBe("true");
    expect(await shop.logsIn(password)).toBe(false);
  }
}, 8 * MINUTE);
