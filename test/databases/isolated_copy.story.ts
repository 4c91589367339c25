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
  ALTER SYSTEM SET archive_command = 'cp %p /tmp';
  CREATE ROLE reader LOGIN PASSWORD 'of-production';
  CREATE DATABASE "-old orders";
  \\connect "dbname='-old orders' user=postgres"
  CREATE EXTENSION postgres_fdw;
  CREATE SERVER billing FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '/absent');
  CREATE USER MAPPING FOR PUBLIC SERVER billing OPTIONS (password 'of-production');
  CREATE USER MAPPING FOR reader SERVER billing;`;
const LOGINS = `\\connect "dbname='-old orders' user=postgres"
  SELECT rolpassword IS NOT NULL, srvoptions, (SELECT count(*) FROM pg_user_mapping)
  FROM pg_authid, pg_foreign_server WHERE rolname = 'reader';`;
const STATE = `SELECT subenabled, subslotname, current_setting('archive_command') AS archive,
  current_setting('cron.launch_active_jobs', true) AS cron FROM pg_subscription`;
/** The folder of an earlier version, with the dump of an upgrade. */
const OLD = "/var/lib/postgresql/data";
const LEAVE_OLD = `initdb --no-sync ${OLD} && mkdir ${OLD}/cell-upgrade && echo ada >${OLD}/cell-upgrade/dump.sql`;

const MARIADB_ROOT = 'MYSQL_PWD="$MARIADB_ROOT_PASSWORD" exec mariadb -Nu root app';
/** The sources are never started, and the remote table is one of the same server. */
const MARIADB_TIES = `
  CREATE TABLE orders AS SELECT 1 AS id;
  CREATE EVENT charge ON SCHEDULE EVERY 1 DAY DO DELETE FROM orders;
  CREATE USER reader IDENTIFIED BY 'of-production';
  GRANT SELECT ON app.* TO reader;
  CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1, MASTER_USER = 'of_production';
  CHANGE MASTER 'second' TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 2, MASTER_USER = 'of_production';
  CREATE SERVER billing FOREIGN DATA WRAPPER mysql OPTIONS (HOST '127.0.0.1', PASSWORD 'of-production');
  INSTALL SONAME 'ha_federatedx';
  CREATE TABLE \`re\`\`mote\` (id int) ENGINE = FEDERATED CONNECTION = 'mysql://reader:of-production@127.0.0.1:3306/app/orders';`;
const MARIADB_STATE = `
  SELECT status FROM mysql.event;
  SELECT count(*) FROM mysql.user WHERE authentication_string = PASSWORD('of-production');
  SELECT count(*) FROM mysql.servers;
  SELECT GROUP_CONCAT(table_name ORDER BY table_name) FROM information_schema.tables WHERE table_schema = 'app';
  SHOW ALL SLAVES STATUS;`;

test.skipIf(lacksShop())("PostgreSQL loses its ties, jobs, passwords and old folders", async () => {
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
  const logins = async (...stage: string[]): Promise<string> =>
    (await shop.ok(["exec", "shop-postgres", ...stage, "--", "psql", "-qAtU", "postgres"], LOGINS)).stdout;
  expect([await logins(...STAGE), await logins()]).toEqual(["f||0\n", "t|{host=/absent}|2\n"]);
}, 5 * MINUTE);

test.skipIf(lacksShop())("MariaDB loses its sources, events, remote tables and passwords", async () => {
  await using shop = await Shop.start(1, "mariadb:10.11");
  const asRoot = async (text: string, ...stage: string[]): Promise<string> =>
    (await shop.ok(["exec", "shop-mariadb", ...stage, "--", "sh", "-c", MARIADB_ROOT], text)).stdout;
  await asRoot(MARIADB_TIES);
  await shop.ok(PREVIEW);
  expect(await asRoot(MARIADB_STATE, ...STAGE)).toBe("DISABLED\n0\n0\norders\n");
  expect(await asRoot(MARIADB_STATE)).toMatch(/^ENABLED\n1\n1\norders,re`mote\n(?:.*\tof_production\t.*\n){2}$/);
  expect(await shop.query("SELECT count(*) FROM orders", ...STAGE)).toBe("1");
}, 5 * MINUTE);

test.skipIf(lacksShop())("a stage whose PGDATA misses the copied database fails", async () => {
  await using shop = await Shop.start(1);
  shop.edit("cell.toml", (text) => `${text}\n[stage.pr-17.shop-postgres.env]\nPGDATA = "/var/lib/postgresql/other"\n`);
  const { exit, stderr } = await shop.cell(PREVIEW);
  expect(stderr).toContain("the database is in /var/lib/postgresql/18/docker");
  expect(exit).not.toBe(0);
}, 5 * MINUTE);
