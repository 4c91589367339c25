import { expect } from "bun:test";
import { TOOLS } from "../tools.ts";
import type { Database } from "./database.ts";

const SERVER = [
  `${TOOLS.debian}/usr/sbin/mariadbd`,
  "--no-defaults",
  `--lc-messages-dir=${TOOLS.debian}/usr/share/mysql`,
  '--datadir="$PWD"',
  "--skip-grant-tables",
  "--innodb-log-file-size=4M",
  "--innodb-log-buffer-size=2M",
  "--innodb-buffer-pool-size=8M",
  "--innodb-stats-persistent=0",
  "--aria-pagecache-buffer-size=1M",
  "--key-buffer-size=1M",
].join(" ");
const SCHEMA = `CREATE DATABASE app;
USE app;
CREATE TABLE ledger (id int PRIMARY KEY, pad char(32), KEY (pad));
CREATE TABLE accounts (id int PRIMARY KEY, balance int, pad text);
INSERT INTO accounts SELECT seq, 0, repeat('x', 1000) FROM seq_0_to_999;`;
const CHORES = [
  "OPTIMIZE TABLE accounts",
  "OPTIMIZE TABLE ledger",
  // This fills a quarter of the log, and so forces checkpoints.
  "UPDATE accounts SET pad = repeat(md5(rand()), 31) WHERE id < 500",
];

/** MariaDB with the smallest log and cache of InnoDB. It tries io_uring and uses O_DIRECT, as it does by default. */
export const mariadb: Database = {
  setUp: () => `echo "${SCHEMA}" | ${SERVER} --bootstrap`,
  command: (port) => ["sh", "-c", `exec ${SERVER} --bind-address=127.0.0.1 --port=${port} --socket=socket`],
  signal: "SIGHUP",
  async connect(port) {
    (await Bun.connect({ hostname: "127.0.0.1", port, socket: { data() {} } })).end();
    const sql = new Bun.SQL(`mysql://root@127.0.0.1:${port}/app`, { max: 5 });
    return {
      add: (id) =>
        sql.begin(async (transaction) => {
          await transaction.unsafe(`UPDATE accounts SET balance = balance + 1 WHERE id = ${id * 37 % 1000}`);
          await transaction.unsafe(`INSERT INTO ledger VALUES (${id}, md5(${id}))`);
        }),
      chores: CHORES.map((statement) => () => sql.unsafe(statement)),
      async read() {
        const checks: { Msg_text: string }[] = await sql.unsafe("CHECK TABLE ledger, accounts");
        expect(Array.from(checks, (row) => row.Msg_text)).toEqual(["OK", "OK"]);
        const [{ sum }] = await sql`SELECT sum(balance) AS sum FROM accounts`;
        return { ids: (await sql`SELECT id FROM ledger`.values()).flat(), sum: Number(sum) };
      },
      close: () => sql.close({ timeout: 0.001 }),
    };
  },
};
