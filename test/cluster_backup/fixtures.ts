import { expect } from "bun:test";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import type { ClusterBackupStatus, NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { type ClusterNode, until } from "../harness/mod.ts";

/** The key of the tests that give their own. */
export const KEY = { CELL_BACKUP_KEY: "a key of the tests, long enough" };

/** Keeps numbers in SQLite, and tells its environment. */
export const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("notes.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (number)");
export function add(number: number): void { db.run("INSERT INTO notes VALUES (?)", [number]); }
export function list(): number[] { return db.query("SELECT number FROM notes").values().flat() as number[]; }
export function environment(): string { return JSON.stringify(process.env); }
`;

/** Deploys `NOTES` under a name, with further lines below `[cell.data]`. Returns the command's stderr. */
export async function deployNotes(node: ClusterNode, name: string, data = "", ...args: string[]): Promise<string> {
  node.write(`${name}/${name}.ts`, NOTES);
  node.write(`${name}/cell.toml`, `[cell.data]\n${data}\n`);
  return (await node.ok(["deploy", name, "--observe", "0", ...args])).stderr;
}

/** Waits until the backup has everything from before this call. `owner` owns the data of `services`. */
export async function untilBackedUp(
  writer: ClusterNode,
  services: string[],
  owner: ClusterNode = writer,
): Promise<void> {
  const now = new Date();
  let last: unknown;
  const isComplete = (status: { completeAt: Date | null } | null | undefined): boolean => {
    last = status;
    return (status?.completeAt ?? 0) > now;
  };
  const what = (): string => `the backup: ${JSON.stringify(last)}`;
  for (const service of services) {
    await until(async () => isComplete((await owner.ask<NodeDataStatus>("dataStatus", service)).owned?.backup), what);
  }
  await until(
    async () => isComplete((await writer.ask<ClusterBackupStatus>("clusterBackup")).written),
    what,
    3 * MINUTE,
  );
}

/** Waits until `notes` has three copies, and the store three voters. */
export async function untilThreeCopies(owner: ClusterNode): Promise<void> {
  await until(
    async () => {
      const { owned } = await owner.ask<NodeDataStatus>("dataStatus", "notes");
      const members = await owner.json<MemberStatus[]>(["consensus", "members", "--json"]);
      return owned?.copies.filter(({ state }) => state === "in sync").length === 2 &&
        members.filter(({ role }) => role !== "learner").length === 3;
    },
    "three copies and three voters",
    2 * MINUTE,
  );
}

/** Restores a place, which has to succeed. */
export async function restore(node: ClusterNode, place: string, ...options: string[]): Promise<RestoreReport> {
  return JSON.parse((await node.ok(["restore", place, "--yes", "--json", ...options], { env: KEY })).stdout);
}

/** The size and time of each file below a folder, by its path. The notes of the run time, which a writer renews, are left out. */
export function filesIn(folder: string): Map<string, string> {
  return new Map(
    readdirSync(folder, { recursive: true, encoding: "utf8" }).flatMap((path): [string, string][] => {
      const found = statSync(join(folder, path), { throwIfNoEntry: false });
      return found?.isFile() && !/(?:^|\/)clock\//.test(path) ? [[path, `${found.size} ${found.mtimeMs}`]] : [];
    }),
  );
}

/** Runs the commands that a restore has printed for members that never return. */
export async function runStepsIfLost(node: ClusterNode, { left }: RestoreReport): Promise<void> {
  const steps = left.find((step) => step.includes(" will never return: "))!.split(" will never return: ")[1]!;
  for (const args of steps.match(/(?<=cell )[^;]+/g)!.map((step) => step.split(" "))) {
    // The shell would stop at any other exit code, also at that of an incomplete answer.
    expect(await node.cell(args[0] === "data" ? [...args, "--yes"] : args)).toMatchObject({ exit: 0 });
  }
}
