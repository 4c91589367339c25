/** Real databases get into stages, while production serves. @not in CI */
import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { until } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";
import { lacksShop, Shop } from "./shop.ts";

const STAGE = ["--stage", "pr-17"];
const PREVIEW = ["deploy", ".", ...STAGE, "--data-from", "production", "--expire", "7d"];
const SCRUB = `await using sql = new Bun.SQL(process.env.DATABASE_URL!, { max: 1, connectionTimeout: 120 });
await sql.unsafe("UPDATE notes SET text = 'nobody'");`;
/** Each transaction of pgbench adds one amount to each of these sums. */
const IS_BALANCED = `SELECT (SELECT sum(abalance) FROM pgbench_accounts) = sum(delta)
  AND (SELECT sum(bbalance) FROM pgbench_branches) = sum(delta) FROM pgbench_history`;

/** Starts the shop with a scrub command, a backup and the table `notes`. */
async function startShop(nodes: number, image: string): Promise<Shop> {
  await using starting = new AsyncDisposableStack();
  const shop = starting.use(
    await Shop.start(nodes, image, ({ node }) => void node.write("shop/scrub.ts", SCRUB)),
  );
  shop.edit("cell.toml", (text) => `${text}\n[stage."pr-*".shop]\nscrub = ["./scrub.ts"]\n`);
  const place = join(shop.node.folder, "backup");
  mkdirSync(place);
  const kind = image.split(":")[0]!;
  shop.edit(`cells/${kind}/cell.toml`, (text) => text.replace("[cell.data]\n", `$&backup = "${place}"\n`));
  await shop.ok(["secret", "set", `shop-${kind}`, "CELL_BACKUP_KEY"], "k".repeat(43));
  await shop.ok(["deploy", "."]);
  await shop.query("CREATE TABLE notes (id int PRIMARY KEY, text text)");
  await shop.query("INSERT INTO notes VALUES (1, 'ada@example.test')");
  starting.move();
  return shop;
}

async function expectPreview(shop: Shop): Promise<void> {
  await shop.ok(PREVIEW);
  expect(await shop.query("SELECT text FROM notes", ...STAGE)).toBe("nobody");
  expect(await shop.query("SELECT text FROM notes")).toBe("ada@example.test");
  const { password } = await shop.url();
  expect((await shop.url(...STAGE)).password).not.toBe(password);
  expect((await shop.ok(["exec", "shop", ...STAGE, "--", "env"])).stdout).not.toContain(password);
}

/** Drops the table, and types the manual's recipe. A later write to another table has to stay. */
async function expectTableBack(shop: Shop, service: string, heading: string): Promise<void> {
  const owner = await shop.untilCopied(service);
  const backedUpAfter = (time: Date): Promise<Date> =>
    until(
      async () => {
        const completeAt = (await owner.ask<NodeDataStatus>("dataStatus", service)).owned?.backup?.completeAt;
        return completeAt && new Date(completeAt) > time ? new Date() : undefined;
      },
      "the backup",
      2 * MINUTE,
    );
  const at = await backedUpAfter(new Date());
  await shop.query("DROP TABLE notes");
  await shop.query("CREATE TABLE later (id int)");
  const lines = recipe("recipes/one-table-back", heading).map((line) => `cd ${shop.folder} && ${line}`);
  await type(shop.node, lines, { "10:42": at.toISOString() });
  expect(await shop.query("SELECT text FROM notes")).toBe("ada@example.test");
  expect(await shop.query("SELECT count(*) FROM later")).toBe("0");
}

test.skipIf(lacksShop())("a preview and one table back fail no request of PostgreSQL under pgbench", async () => {
  await using shop = await startShop(3, "postgres:18");
  await using pgbench = await shop.startPgbench();
  await using requests = shop.startRequests();
  await expectPreview(shop);
  expect(await shop.query(IS_BALANCED, ...STAGE)).toBe("true");
  await shop.ok(["rm", ...STAGE, "--delete-data"]);
  await expectTableBack(shop, "shop-postgres", "PostgreSQL");
  expect(await requests.end()).toBeGreaterThan(0);
  const transactions = await pgbench.end();
  expect(await shop.query("SELECT count(*) FROM pgbench_history")).toBe(String(transactions));
}, 15 * MINUTE);

test.skipIf(lacksShop())("MariaDB gets into a preview, also by a push, and gives one table back", async () => {
  await using shop = await startShop(1, "mariadb:10.11");
  await expectPreview(shop);
  await shop.ok(["data", "pull", "shop-mariadb", "../pulled"]);
  await shop.ok(["data", "push", "shop-mariadb", "../pulled", ...STAGE, "--yes"]);
  expect(await shop.query("SELECT text FROM notes", ...STAGE)).toBe("ada@example.test");
  await expectTableBack(shop, "shop-mariadb", "MariaDB");
}, 15 * MINUTE);
