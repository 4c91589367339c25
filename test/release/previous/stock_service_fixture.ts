/** The service `stock`, which has `[cell.data]` and keeps each item both in a database and as a plain file. */
import { Database } from "bun:sqlite";
import { expect } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { type ClusterNode, until } from "../../harness/mod.ts";

/** The limit of a wait that may include several expiries of a lease on a busy machine. */
const FAILOVER_MS_MAX = 3 * MINUTE;

const STOCK = `
import { Database } from "bun:sqlite";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
const database = new Database("stock.db");
database.run("PRAGMA busy_timeout = 10000; PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS items (name TEXT PRIMARY KEY)");
mkdirSync("labels", { recursive: true });
export function add(name: string): void {
  database.run("INSERT OR IGNORE INTO items VALUES (?)", [name]);
  writeFileSync("labels/" + name, name);
}
export function remove(name: string): void {
  database.run("DELETE FROM items WHERE name = ?", [name]);
  rmSync("labels/" + name);
}
export function list(): { rows: string[]; labels: string[] } {
  const rows = database.query("SELECT name FROM items ORDER BY name").values().map(String);
  return { rows, labels: readdirSync("labels").sort().map((name) => readFileSync("labels/" + name, "utf8")) };
}
`;

/** The part of `cell data --json` that these tests read. */
interface DataStatus {
  copies?: { node: string; state: string }[];
  backup?: { completeAt: string | null } | null;
}

/** Sets the key of the backup, before the first deploy. The backups in `../backups` are encrypted with it. */
export async function setBackupKey(node: ClusterNode): Promise<void> {
  await node.ok(["secret", "set", "stock", "CELL_BACKUP_KEY", "--new"], { stdin: "a key that only tests use" });
}

/** Deploys the service with these lines in `[cell.data]`. */
export async function deployStock(node: ClusterNode, lines: readonly string[], ...args: string[]): Promise<void> {
  node.write("stock/index.ts", STOCK);
  node.write("stock/cell.toml", ["[cell.data]", ...lines].join("\n"));
  await node.ok(["deploy", "./stock", ...args]);
}

/** Adds an item. Resolves when the service has acknowledged it. */
export async function addItem(node: ClusterNode, name: string): Promise<void> {
  await untilAnswered(node, ["call", "stock", "add", name]);
}

/** Expects exactly these items in the first answer of the service. */
export async function expectItems(node: ClusterNode, names: readonly string[]): Promise<void> {
  expect(JSON.parse(await untilAnswered(node, ["call", "stock", "list"]))).toEqual(contentsWith(names));
}

/** Expects exactly these items in the backup's state at the time `at`. */
export async function expectItemsInBackup(node: ClusterNode, at: string, names: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(node.folder, "pulled-"));
  await node.ok(["data", "pull", "stock", folder, "--at", at]);
  using database = new Database(join(folder, "stock.db"));
  expect(database.query("PRAGMA integrity_check").values()).toEqual([["ok"]]);
  const labels = join(folder, "labels");
  expect<object>({
    rows: database.query("SELECT name FROM items ORDER BY name").values().map(String),
    labels: readdirSync(labels).sort().map((name) => readFileSync(join(labels, name), "utf8")),
  }).toEqual(contentsWith(names));
}

/** Waits until `count` copies are current, including the owner's. Resolves with the name of the owner. */
export async function untilInSync(node: ClusterNode, count: number): Promise<string> {
  const { copies } = await untilStatus(
    node,
    `${count} current copies`,
    ({ copies = [] }) =>
      copies[0]?.state === "owner" && copies.filter(({ state }) => state === "in sync").length === count - 1,
  );
  return copies![0]!.node;
}

/** Makes `node` the owner of data with `count` copies. */
export async function makeOwner(node: ClusterNode, count: number): Promise<void> {
  let printed = "";
  await until(
    async () => {
      const owner = await untilInSync(node, count);
      if (owner !== node.name) printed = (await node.cell(["move", "stock", owner, node.name])).stderr;
      return owner === node.name;
    },
    () => `${node.name} to own the data:\n${printed}`,
    FAILOVER_MS_MAX,
  );
}

/** Waits until the backup has all earlier writes. Resolves with a time for `--at` that restores them. */
export async function untilBackedUp(node: ClusterNode): Promise<string> {
  const nowMs = Date.now();
  await untilStatus(node, "the backup", ({ backup }) => Date.parse(backup?.completeAt ?? "") > nowMs);
  return new Date().toISOString();
}

function contentsWith(names: readonly string[]): object {
  return { rows: names.toSorted(), labels: names.toSorted() };
}

async function untilStatus(
  node: ClusterNode,
  what: string,
  holds: (status: DataStatus) => boolean,
): Promise<DataStatus> {
  return JSON.parse(await untilAnswered(node, ["data", "stock", "--json"], what, (text) => holds(JSON.parse(text))));
}

/** Repeats an idempotent command, which may fail while the data has no owner. Resolves with its output. */
async function untilAnswered(
  node: ClusterNode,
  args: string[],
  what = "an answer",
  isWanted: (stdout: string) => boolean = () => true,
): Promise<string> {
  let printed = "";
  const answer = await until(
    async () => {
      const { exit, stdout, stderr } = await node.cell(args);
      printed = stdout + stderr;
      // While a node is down, `cell data` prints what the others know, and exits with 1.
      const isAnswered = exit === 0 || (stdout !== "" && /^incomplete: /m.test(stderr));
      return isAnswered && isWanted(stdout) ? { stdout } : undefined;
    },
    () => `${what} in cell ${args.join(" ")} on ${node.name}:\n${printed}`,
    FAILOVER_MS_MAX,
  );
  return answer.stdout;
}
