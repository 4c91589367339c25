/** The scripts for a stopped database, with MySQL in the place of MariaDB. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { MARIADB, scriptCommand } from "../../../lib/package/databases/mod.ts";
import { MYSQL_FOLDER } from "./mysql_folder.ts";

const lacksMysql = process.platform !== "linux" || lacksTools("bwrap") ||
  (!existsSync(join(MYSQL_FOLDER, "installed")) && skipsWithout("MySQL of test/databases/mysql/install_tools.ts"));

const INITIALIZE = String.raw`
  mkdir /var/lib/mysql
  printf '[mysqld]\ndatadir=/var/lib/mysql\nsocket=/var/lib/socket\nskip-networking\nmysqlx=OFF\n' >/var/lib/my.cnf
  echo "CREATE USER app IDENTIFIED BY 'old', app@localhost IDENTIFIED BY 'old';" >/var/lib/users.sql
  mysqld --user=root --initialize-insecure --init-file=/var/lib/users.sql
  try() { MYSQL_PWD=$2 mysql -S /var/lib/socket -u "$1" -e 'DO 1' && echo in || echo refused; }`;

/** Runs its arguments on files with old passwords, and prints who gets in afterwards. */
const AROUND_RESET = `${INITIALIZE}
  "$@"
  mysqld --user=root --daemonize >&2
  try app old; try app "$MYSQL_PASSWORD"; try root ""; try root "$MYSQL_ROOT_PASSWORD"`;

/** Runs its arguments on files with ties to other servers, and prints what is left. The source is never started. */
const AROUND_ISOLATION = `${INITIALIZE}
  ask() { mysql -S /var/lib/socket -Nu root; }
  mysqld --user=root --daemonize --federated --pid-file=/var/lib/pid >&2
  ask <<'SQL'
    CREATE DATABASE app; USE app;
    CREATE TABLE orders (id int);
    CREATE DEFINER = app EVENT charge ON SCHEDULE EVERY 1 DAY DO DO 1;
    CREATE USER reader IDENTIFIED BY 'old';
    ALTER USER reader IDENTIFIED BY 'new' RETAIN CURRENT PASSWORD;
    CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = 1 FOR CHANNEL 'second';
    CREATE SERVER billing FOREIGN DATA WRAPPER mysql OPTIONS (HOST '127.0.0.1', PASSWORD 'old');
    CREATE TABLE remote (id int) ENGINE = FEDERATED CONNECTION = 'mysql://reader:new@127.0.0.1:1/app/orders';
    SHUTDOWN;
SQL
  while [ -e /var/lib/pid ]; do sleep 0.1; done
  "$@"
  mysqld --user=root --daemonize >&2
  try reader old; try reader new
  echo 'SELECT status, definer FROM information_schema.events; SHOW TABLES FROM app;
    TABLE mysql.servers; SELECT host FROM mysql.slave_master_info' | ask`;

test.skipIf(lacksMysql)("MySQL gets the passwords of its variables", async () => {
  await expectOutput(AROUND_RESET, MARIADB.resetPassword!, "refused\nin\nrefused\nin\n");
}, 3 * MINUTE);

test.skipIf(lacksMysql)("a stage's MySQL loses its sources, events, remote tables and passwords", async () => {
  await expectOutput(AROUND_ISOLATION, MARIADB.isolateCopy!, "refused\nrefused\nDISABLED\tapp@%\norders\n");
}, 3 * MINUTE);

async function expectOutput(around: string, script: string, expected: string): Promise<void> {
  const sandbox =
    "bwrap --dev-bind / / --tmpfs /var/lib --tmpfs /usr/sbin --unshare-net --unshare-pid --die-with-parent";
  const child = Bun.spawn([
    ...sandbox.split(" "),
    "sh",
    "-ec",
    around,
    "sh",
    ...scriptCommand(MARIADB, script),
  ], {
    env: {
      PATH: `${MYSQL_FOLDER}/prefix/bin:/usr/bin:/bin`,
      MYSQL_HOME: "/var/lib",
      MYSQL_USER: "app",
      MYSQL_PASSWORD: "it's \\new",
      MYSQL_ROOT_PASSWORD: "other",
    },
    stderr: "pipe",
  });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  expect(stdout, stderr).toBe(expected);
}
