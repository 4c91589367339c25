/** The script that gives a stopped database a password, with MySQL in the place of MariaDB. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { MARIADB, scriptCommand } from "../../../lib/package/databases/mod.ts";
import { MYSQL_FOLDER } from "./mysql_folder.ts";

const lacksMysql = process.platform !== "linux" || lacksTools("bwrap") ||
  (!existsSync(join(MYSQL_FOLDER, "installed")) && skipsWithout("MySQL of test/databases/mysql/install_tools.ts"));

/** Runs its arguments on files with old passwords, and prints who gets in afterwards. */
const AROUND = String.raw`
  mkdir /var/lib/mysql
  printf '[mysqld]\ndatadir=/var/lib/mysql\nsocket=/var/lib/socket\nskip-networking\nmysqlx=OFF\n' >/var/lib/my.cnf
  echo "CREATE USER app IDENTIFIED BY 'old', app@localhost IDENTIFIED BY 'old';" >/var/lib/users.sql
  mysqld --user=root --initialize-insecure --init-file=/var/lib/users.sql
  "$@"
  mysqld --user=root --daemonize >&2
  try() { MYSQL_PWD=$2 mysql -S /var/lib/socket -u "$1" -e 'DO 1' && echo in || echo refused; }
  try app old; try app "$MYSQL_PASSWORD"; try root ""; try root "$MYSQL_ROOT_PASSWORD"`;

test.skipIf(lacksMysql)("MySQL gets the passwords of its variables", async () => {
  const sandbox =
    "bwrap --dev-bind / / --tmpfs /var/lib --tmpfs /usr/sbin --unshare-net --unshare-pid --die-with-parent";
  const child = Bun.spawn([
    ...sandbox.split(" "),
    "sh",
    "-ec",
    AROUND,
    "sh",
    ...scriptCommand(MARIADB, MARIADB.resetPassword!),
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
  expect(stdout, stderr).toBe("refused\nin\nrefused\nin\n");
}, 3 * MINUTE);
