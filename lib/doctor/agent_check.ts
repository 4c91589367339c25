import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { SECOND } from "../base/mod.ts";
import { readNodeFile } from "../host/home/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";
import { takeSnapshot } from "../service/inspect/mod.ts";
import { ambiguousAmounts, unreadTomlFiles } from "../host/toml/mod.ts";

/** Checks that the agent runs and answers. */
export async function checkAgent(): Promise<CheckResult> {
  const { agent, refusal, node, processes } = await takeSnapshot();
  if (refusal !== undefined) return warn(`refuses (${refusal})`, "run `cell doctor` outside of the sandbox");
  if (agent === "silent") {
    return warn("is running, but does not answer", "it is starting, or hangs: `cell logs nucleus`");
  }
  if (node !== null) return ok(`running, node ${node.node}, pid ${node.pid}, version ${node.version}`);
  const deployed = processes.filter(({ number }) => number !== null).length;
  if (deployed === 0) return ok("not running; `cell up` starts it");
  return warn(`not running, ${deployed} of its instances are`, "`cell up` starts it; it takes them over as they are");
}

/** The finding for a node.toml at `path`. */
export function examineNodeFile(path: string): CheckResult {
  try {
    const settings = readNodeFile(path);
    const unread = unreadTomlFiles(dirname(path), "node.toml");
    if (unread.length > 0) return warn(unread.join("; "), `move its settings into ${path}, and remove it`);
    const ambiguous = ambiguousAmounts(path);
    if (ambiguous.length > 0) return warn(ambiguous.join("; "), `correct these values in ${path}`);
    if (settings === undefined) return ok(`${path} (will be created)`);
    return ok(`node ${settings.id}, heartbeat every ${settings.heartbeatMs / SECOND} s`);
  } catch (error) {
    return fail((error as Error).message, "edit the file, or move it away: `cell init` writes a new one");
  }
}

/** The finding for a database at `path`. It is only read. */
export async function examineState(path: string): Promise<CheckResult> {
  if (!existsSync(path)) return ok("nothing was deployed yet");
  const advice =
    "bring a backup back with `cell restore FILE`, or move state.db, state.db-wal and state.db-shm away and " +
    "deploy again; nothing deletes them";
  try {
    const { assertOwnLog } = await import("../state/mod.ts");
    assertOwnLog(path);
    const { Database } = await import("bun:sqlite");
    using database = new Database(path, { readonly: true });
    const [first] = database.query("PRAGMA quick_check(1)").values();
    const result = String(first?.[0]);
    if (result !== "ok") return fail(`${path} is damaged: ${result}`, advice);
    const [count] = database.query("SELECT count(*) FROM services").values();
    return ok(`intact, ${String(count?.[0])} deployed`);
  } catch (error) {
    const { message } = error as Error;
    return fail(message.includes(path) ? message : `reading ${path}: ${message}`, advice);
  }
}
