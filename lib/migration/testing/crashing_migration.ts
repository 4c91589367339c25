/** `bun crashing_migration.ts HOME STEP` migrates a state, and kills itself before its STEP-th statement or removal of a file. */
import { Database } from "bun:sqlite";
import { mock } from "bun:test";
import * as fs from "node:fs";

const [root = "", step = ""] = process.argv.slice(2);
let left = Number(step);

function counted<Args extends unknown[], Result>(work: (...args: Args) => Result): (...args: Args) => Result {
  return function (this: unknown, ...args) {
    if (--left === 0) process.kill(process.pid, "SIGKILL");
    return work.apply(this, args);
  };
}

const original = { ...fs };
await mock.module("node:fs", () => ({ ...original, rmSync: counted(original.rmSync) }));
const { migrateState } = await import("../state_format_1.ts");
Object.assign(Database.prototype, { run: counted(Database.prototype.run) });
migrateState(root, () => {});
