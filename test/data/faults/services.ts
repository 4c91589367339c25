/** The same service in three kinds of programs. It keeps numbered banks, each with four accounts, their transfers, and a register. */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import type { ClusterNode } from "../../harness/mod.ts";

/** bun:sqlite with its defaults; Drizzle with WAL and without syncs; and `bank.py`. */
export const SERVICES = ["plain", "drizzle", "python"] as const;
export type Service = (typeof SERVICES)[number];

/** Where `install_tools.ts` puts Drizzle. */
export const DRIZZLE_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-data-faults");

/** The deadline of `runIn`. Copying 200 MB can take longer than the default. */
export const RUN_MS_MAX: number = 3 * MINUTE;

const SCHEMA = `
CREATE TABLE IF NOT EXISTS accounts (bank INT, account INT, balance INT, PRIMARY KEY (bank, account));
CREATE TABLE IF NOT EXISTS transfers (number INTEGER PRIMARY KEY, bank INT, id INT, note BLOB);
CREATE INDEX IF NOT EXISTS by_bank ON transfers (bank);
CREATE TABLE IF NOT EXISTS registers (bank INTEGER PRIMARY KEY, value INT);`;

/** Rebuilds a table, as the migrations of most libraries do. It may run at each start. */
export const MIGRATION = `BEGIN;
CREATE TABLE next (number INTEGER PRIMARY KEY, bank INT, id INT, note BLOB, currency TEXT DEFAULT 'EUR');
INSERT INTO next (number, bank, id, note) SELECT number, bank, id, note FROM transfers;
DROP TABLE transfers;
ALTER TABLE next RENAME TO transfers;
CREATE INDEX by_bank ON transfers (bank);
COMMIT;`;

const PLAIN = `
const PRAGMAS = "SELECT 1";
export function transfer(bank: number, id: number, source: number, target: number, amount: number): number {
  const add = db.query("INSERT INTO accounts VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET balance = balance + ?3");
  db.transaction(() => {
    add.run(bank, source, -amount);
    db.run("INSERT INTO transfers (bank, id, note) VALUES (?, ?, randomblob(500))", [bank, id]);
    add.run(bank, target, amount);
  })();
  return ledger(bank).length;
}
export function write(bank: number, value: number): void {
  db.run("REPLACE INTO registers VALUES (?, ?)", [bank, value]);
}`;

const DRIZZLE = `
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/bun-sqlite";
import { blob, int, sqliteTable } from "drizzle-orm/sqlite-core";
const PRAGMAS = "PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF";
const accounts = sqliteTable("accounts", { bank: int(), account: int(), balance: int() });
const transfers = sqliteTable("transfers", { bank: int(), id: int(), note: blob() });
const registers = sqliteTable("registers", { bank: int(), value: int() });
const orm = drizzle(db);
export function transfer(bank: number, id: number, source: number, target: number, amount: number): number {
  orm.transaction((tx) => {
    tx.insert(transfers).values({ bank, id, note: sql.raw("randomblob(500)") }).run();
    tx.insert(accounts).values([{ bank, account: source, balance: -amount }, { bank, account: target, balance: amount }])
      .onConflictDoUpdate({ target: [accounts.bank, accounts.account], set: { balance: sql.raw("balance + excluded.balance") } })
      .run();
  });
  return ledger(bank).length;
}
export function write(bank: number, value: number): void {
  orm.insert(registers).values({ bank, value }).onConflictDoUpdate({ target: registers.bank, set: { value } }).run();
}`;

function typeScriptSource(writers: string, schema: string): string {
  return `import { Database } from "bun:sqlite";
import { rmSync } from "node:fs";
import { method } from "cell";
const db = new Database("bank.db");
${writers}
db.run(PRAGMAS);
db.run(${JSON.stringify(schema)});

export function ledger(bank: number): number[] {
  return db.query("SELECT id FROM transfers WHERE bank = ? ORDER BY number").values(bank).flat().map(Number);
}
export function balances(bank: number): number[] {
  const found = new Map(db.query("SELECT account, balance FROM accounts WHERE bank = ?").values(bank) as [number, number][]);
  return [0, 1, 2, 3].map((account) => found.get(account) ?? 0);
}
export function read(bank: number): number {
  return db.query<{ value: number }, number>("SELECT value FROM registers WHERE bank = ?").get(bank)?.value ?? 0;
}
export function maintain(statement: string): void { db.run(statement); }

const others = new Map<string, Database>();
export const runIn = method({ timeoutMs: ${RUN_MS_MAX} }, (files: string[], statement: string): number[] => {
  return files.flatMap((file) => {
    if (!others.has(file)) others.set(file, new Database(file)).get(file)!.run(PRAGMAS);
    using prepared = others.get(file)!.prepare(statement);
    return prepared.values()?.flat().map(Number) ?? [];
  });
});
export function remove(file: string): void {
  others.get(file)?.close();
  others.delete(file);
  for (const suffix of ["", "-wal", "-shm"]) rmSync(file + suffix, { force: true });
}

export function writeForever(): void {
  db.run("CREATE TABLE IF NOT EXISTS noise (id INTEGER PRIMARY KEY, bytes BLOB)");
  db.run("REPLACE INTO noise VALUES (random() % 500, randomblob(3000))");
  setTimeout(writeForever, 5);
}
`;
}

/** Deploys a service with three copies. It runs `migration` when it starts. `keys` are further lines of `[cell.data]`. */
export async function deployService(node: ClusterNode, service: Service, migration = "", keys = ""): Promise<void> {
  const program = service === "python" ? '[cell]\ncommand = ["python3", "bank.py"]\n[cell.http]\n' : "";
  node.write(`${service}/cell.toml`, `${program}[cell.data]\ncopies = 3\n${keys}`);
  if (service === "python") {
    node.write("python/bank.py", readFileSync(join(import.meta.dir, "bank.py"), "utf8"));
    node.write("python/schema.sql", SCHEMA + migration);
  } else node.write(`${service}/index.ts`, typeScriptSource(service === "plain" ? PLAIN : DRIZZLE, SCHEMA + migration));
  if (service === "drizzle") {
    cpSync(join(DRIZZLE_FOLDER, "node_modules"), join(node.folder, "drizzle/node_modules"), { recursive: true });
  }
  await node.ok(["deploy", service]);
}
