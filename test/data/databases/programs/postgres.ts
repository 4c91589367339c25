import { postgresFolder } from "../tools.ts";
import type { Database } from "./database.ts";

const SCHEMA = `CREATE EXTENSION amcheck;
CREATE TABLE ledger (id int PRIMARY KEY, pad text);
CREATE TABLE accounts (id int PRIMARY KEY, balance int, pad text);
INSERT INTO accounts SELECT n, 0, repeat('x', 1000) FROM generate_series(0, 999) n;
UPDATE pg_database SET datistemplate = false;
DROP DATABASE template0;
DROP DATABASE template1;`;
const SETTINGS = [
  "listen_addresses=127.0.0.1",
  "unix_socket_directories=",
  "shared_buffers=512kB",
  "min_wal_size=2MB",
  "max_wal_size=4MB",
  "max_connections=20",
  "jit=off",
  // This memory ends with the IPC namespace.
  "dynamic_shared_memory_type=sysv",
  "recovery_init_sync_method=syncfs",
];
const CHORES = [
  "CHECKPOINT",
  "SELECT pg_switch_wal()",
  "VACUUM FULL accounts",
  "VACUUM accounts",
  "REINDEX TABLE ledger",
];

/** PostgreSQL with page checksums, log files of 1 MiB, and a cache that is smaller than its tables. */
export function postgresIn(folder: () => string): Database {
  return {
    setUp: () =>
      `${folder()}/initdb -D db -U app --auth trust --locale C --no-sync --data-checksums --wal-segsize 1
    echo "${SCHEMA}" | ${folder()}/postgres --single -D db -c exit_on_error=on postgres`,
    command: (
      port,
    ) => [`${folder()}/postgres`, "-D", "db", `--port=${port}`, ...SETTINGS.map((one) => `--${one}`)],
    signal: "SIGHUP",
    async connect(port) {
      await Bun.$`${folder()}/pg_isready -h 127.0.0.1 -p ${port} -U app -d postgres`.quiet();
      const url = `postgres://app@127.0.0.1:${port}/postgres`;
      const sql = new Bun.SQL(url, { max: 5 });
      return {
        add: (id) =>
          sql.unsafe(
            `UPDATE accounts SET balance = balance + 1 WHERE id = ${
              id * 37 % 1000
            }; INSERT INTO ledger VALUES (${id}, md5('${id}'))`,
          ),
        chores: CHORES.map((statement) => () => sql.unsafe(statement)),
        async read() {
          await Bun
            .$`${folder()}/pg_amcheck --heapallindexed --parent-check -s public -t pg_class -t pg_attribute ${url}`
            .quiet();
          const [{ ids, sum }] =
            await sql`SELECT (SELECT json_agg(id) FROM ledger) AS ids, sum(balance)::int FROM accounts`;
          return { ids: ids ?? [], sum };
        },
        close: () => sql.close({ timeout: 0.001 }),
      };
    },
  };
}

/** Debian's PostgreSQL. */
export const postgres: Database = postgresIn(postgresFolder);

/** PostgreSQL that commits by writes with O_DSYNC, and not by syncs. */
export const postgresWithDsync: Database = {
  ...postgres,
  command: (port) => [...postgres.command(port), "--wal_sync_method=open_datasync"],
};
