/** A stage's copy of a database has no ties to production. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksShop, Shop } from "./shop.ts";

const STAGE = ["--stage", "pr-17"];
const PREVIEW = ["deploy", ".", ...STAGE, "--data-from", "production"];
/** The subscription's socket does not exist, so it connects to nothing. */
const TIES = `
  CREATE SUBSCRIPTION feed CONNECTION 'host=/absent' PUBLICATION everything WITH (connect = false);
  ALTER SUBSCRIPTION feed ENABLE;
  ALTER SYSTEM SET archive_command = 'cp %p /tmp';`;
const STATE = `SELECT subenabled, subslotname, current_setting('archive_command') AS archive,
  current_setting('cron.launch_active_jobs', true) AS cron FROM pg_subscription`;
/** The folder of an earlier version, with the dump of an upgrade. */
const OLD = "/var/lib/postgresql/data";
const LEAVE_OLD = `initdb --no-sync ${OLD} && mkdir ${OLD}/cell-upgrade && echo ada >${OLD}/cell-upgrade/dump.sql`;

test.skipIf(lacksShop())("PostgreSQL loses its subscriptions, archive, jobs and old folders", async () => {
  await using shop = await Shop.start(1);
  const oldFiles = async (...stage: string[]): Promise<boolean> =>
    (await shop.ok(["exec", "shop-postgres", ...stage, "--", "find", OLD, "-type", "f"])).stdout !== "";
  await shop.ok(["db", "shell"], TIES);
  await shop.ok(["exec", "shop-postgres", "--", "sh", "-ec", LEAVE_OLD]);
  await shop.ok(PREVIEW);
  expect([await shop.query(STATE, ...STAGE), await oldFiles(...STAGE)]).toEqual(["false,,(disabled),off", false]);
  const archive = ["exec", "shop-postgres", ...STAGE, "--", "sh", "-c", 'cat "$PGDATA/postgresql.auto.conf"'];
  expect((await shop.ok(archive)).stdout).not.toContain("cp %p");
  expect([await shop.query(STATE), await oldFiles()]).toEqual(["true,feed,(disabled),", true]);
}, 5 * MINUTE);

test.skipIf(lacksShop())("a stage whose PGDATA misses the copied database fails", async () => {
  await using shop = await Shop.start(1);
  shop.edit("cell.toml", (text) => `${text}\n[stage.pr-17.shop-postgres.env]\nPGDATA = "/var/lib/postgresql/other"\n`);
  const { exit, stderr } = await shop.cell(PREVIEW);
  expect(stderr).toContain("the database is in /var/lib/postgresql/18/docker");
  expect(exit).not.toBe(0);
}, 5 * MINUTE);
