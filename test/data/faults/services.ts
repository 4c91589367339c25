/** One bank in three kinds of programs. A *book* is four accounts, their transfers, and a register. */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterNode } from "../../harness/mod.ts";

/** bun:sqlite with its defaults; Drizzle with WAL and without syncs; and `bank.py`. */
export const SERVICES = ["plain", "drizzle", "python"] as const;
export type Service = (typeof SERVICES)[number];

/** Where `install_tools.ts` puts Drizzle. */
export const DRIZZLE_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-data-faults");

const SCHEMA = `
CREATE TABLE IF NOT EXISTS accounts (book INT, account INT, balance INT, PRIMARY KEY (book, account));
CREATE TABLE IF NOT EXISTS transfers (number INTEGER PRIMARY KEY, book INT, id INT, note BLOB);
CREATE INDEX IF NOT EXISTS by_book ON transfers (book);
CREATE TABLE IF NOT EXISTS registers (book INTEGER PRIMARY KEY, value INT);`;

/** Rebuilds a table, as the migrations of most libraries do. It may run at each start. */
export const MIGRATION = `BEGIN;
CREATE TABLE next (number INTEGER PRIMARY KEY, book INT, id INT, note BLOB, currency TEXT DEFAULT 'EUR');
INSERT INTO next (number, book, id, note) SELECT number, book, id, note FROM transfers;
DROP TABLE transfers;
ALTER TABLE next RENAME TO transfers;
CREATE INDEX by_book ON transfers (book);
COMMIT;`;

const PLAIN = `
const PRAGMAS = "SELECT 1";
export function transfer(book: number, id: number, source: number, target: number, amount: number): number {
  const add = db.query("INSERT INTO accounts VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET balance = balance + ?3");
  db.transaction(() => {
    add.run(book, source, -amount);
    db.run("INSERT INTO transfers (book, id, note) VALUES (?, ?, randomblob(500))", [book, id]);
    add.run(book, target, amount);
  })();
  return ledger(book).length;
}
export function write(book: number, value: number): void {
  db.run("REPLACE INTO registers VALUES (?, ?)", [book, value]);
}`;

const DRIZZLE = `
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/bun-sqlite";
import { blob, int, sqliteTable } from "drizzle-orm/sqlite-core";
const PRAGMAS = "PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF";
const accounts = sqliteTable("accounts", { book: int(), account: int(), balance: int() });
const transfers = sqliteTable("transfers", { book: int(), id: int(), note: blob() });
const registers = sqliteTable("registers", { book: int(), value: int() });
const orm = drizzle(db);
export function transfer(book: number, id: number, source: number, target: number, amount: number): number {
  orm.transaction((tx) => {
    tx.insert(transfers).values({ book, id, note: sql.raw("randomblob(500)") }).run();
    tx.insert(accounts).values([{ book, account: source, balance: -amount }, { book, account: target, balance: amount }])
      .onConflictDoUpdate({ target: [accounts.book, accounts.account], set: { balance: sql.raw("balance + excluded.balance") } })
      .run();
  });
  return ledger(book).length;
}
export function write(book: number, value: number): void {
  orm.insert(registers).values({ book, value }).onConflictDoUpdate({ target: registers.book, set: { value } }).run();
}`;

function typeScriptSource(writers: string, schema: string): string {
  return `import { Database } from "bun:sqlite";
import { rmSync } from "node:fs";
const db = new Database("bank.db");
${writers}
db.run(PRAGMAS);
db.run(${JSON.stringify(schema)});

export function ledger(book: number): number[] {
  return db.query("SELECT id FROM transfers WHERE book = ? ORDER BY number").values(book).flat();
}
export function balances(book: number): number[] {
  const found = new Map(db.query("SELECT account, balance FROM accounts WHERE book = ?").values(book));
  return [0, 1, 2, 3].map((account) => found.get(account) ?? 0);
}
export function read(book: number): number {
  return db.query("SELECT value FROM registers WHERE book = ?").get(book)?.value ?? 0;
}
export function maintain(statement: string): void { db.run(statement); }

const others = new Map();
export function runIn(files: string[], statement: string): number[] {
  return files.flatMap((file) => {
    if (!others.has(file)) others.set(file, new Database(file)).get(file).run(PRAGMAS);
    using prepared = others.get(file).prepare(statement);
    return prepared.values()?.flat() ?? [];
  });
}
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

/** Deploys a service with three copies. It runs `migration` when it starts. */
export async function deployService(node: ClusterNode, service: Service, migration = ""): Promise<void> {
  const program = service === "python" ? '[cell]\ncommand = ["python3", "bank.py"]\n[cell.http]\n' : "";
  node.write(`${service}/cell.toml`, `${program}[cell.data]\ncopies = 3\n`);
  if (service === "python") {
    node.write("python/bank.py", readFileSync(join(import.meta.dir, "bank.py"), "utf8"));
    node.write("python/schema.sql", SCHEMA + migration);
  } else node.write(`${service}/index.ts`, typeScriptSource(service === "plain" ? PLAIN : DRIZZLE, SCHEMA + migration));
  if (service === "drizzle") {
    cpSync(join(DRIZZLE_FOLDER, "node_modules"), join(node.folder, "drizzle/node_modules"), { recursive: true });
  }
  await node.ok(["deploy", service]);
}
