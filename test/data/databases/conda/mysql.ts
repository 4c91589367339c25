import { MINUTE, retryWithin } from "../../../../lib/base/mod.ts";
import type { Database } from "../programs/database.ts";
import { mariadb } from "../programs/mariadb.ts";
import { programsOf } from "./tools.ts";

const DEADLOCK = 1213;
const SERVER = [
  `${programsOf("mysql")}/mysqld`,
  "--no-defaults",
  '--datadir="$PWD/db"',
  "--innodb-redo-log-capacity=8M",
  "--innodb-log-buffer-size=1M",
  "--innodb-buffer-pool-size=8M",
  "--max-binlog-size=1M",
  "--binlog-expire-logs-seconds=1",
  "--performance-schema=0",
  "--mysqlx=0",
  "--pid-file=mysqld.pid",
].join(" ");
const SCHEMA = `CREATE DATABASE app;
CREATE TABLE app.ledger (id int PRIMARY KEY, pad char(32), KEY (pad));
CREATE TABLE app.accounts (id int PRIMARY KEY, balance int, pad text);
USE app;
INSERT INTO accounts WITH RECURSIVE s (n) AS (SELECT 0 UNION SELECT n + 1 FROM s WHERE n < 999) SELECT n, 0, repeat('x', 1000) FROM s;`;

/** MySQL with the smallest log and cache of InnoDB, and with its binary log, as by default. The client is MariaDB's. */
export const mysql: Database = {
  ...mariadb,
  setUp: () => `echo "${SCHEMA}" >schema.sql\n${SERVER} --initialize-insecure --init-file="$PWD/schema.sql"`,
  command: (port) => ["sh", "-c", `exec ${SERVER} --bind-address=127.0.0.1 --port=${port} --socket=socket`],
  async connect(port) {
    const ledger = await mariadb.connect(port);
    // The rebuild of a table can deadlock with a transaction. MySQL then rolls one of them back.
    const retried = (work: () => Promise<unknown>): Promise<unknown> =>
      retryWithin(MINUTE, work, (error) => (error as { errno?: number }).errno === DEADLOCK);
    return {
      ...ledger,
      add: (id) => retried(() => ledger.add(id)),
      chores: ledger.chores.map((chore) => () => retried(chore)),
    };
  },
};
