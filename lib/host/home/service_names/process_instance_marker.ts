import { closeSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { existingRunDirectory, home, runDirectory } from "../home_paths.ts";
import { type InstanceId, parseInstanceId } from "./instance_id.ts";
import { openLocked } from "./name_lock.ts";
import { ownFolder } from "../sandbox_environment.ts";
import { orElse } from "../../../base/mod.ts";

const EXTENSION = "process";

/** An open marker file of this process, with its reference count. */
interface Mark {
  readonly fd: number;
  count: number;
}

const marks = new Map<string, Mark>();

/**
 * Marks a process as part of `instance` although it does not hold the instance's lock: it is draining, or its parent
 * holds the name. The marker is also a lock, so it ends with the process. Returns a function that removes the marker.
 * If the marker cannot be created, the process counts as a command. The agent passes `pid` to mark a sandboxed worker.
 */
export function markProcess(instance: string, pid: number = process.pid): () => void {
  let isMarked = true;
  const path = join(home(), "run", `${instance}.${pid}.${EXTENSION}`);
  const known = marks.get(path);
  if (known !== undefined) known.count++;
  else {
    const fd = tryLock(path);
    if (fd === undefined) return () => {};
    marks.set(path, { fd, count: 1 });
  }
  return () => {
    if (isMarked) unmark(path);
    isMarked = false;
  };
}

function tryLock(path: string): number | undefined {
  // Continue without a marker. A draining process creates one, and a full disk or a missing home directory must not
  // keep it from stopping.
  return orElse(() => {
    runDirectory();
    const fd = openLocked(path, "create");
    return typeof fd === "number" ? fd : undefined;
  }, undefined);
}

function unmark(path: string): void {
  const mark = marks.get(path);
  if (mark === undefined || --mark.count > 0) return;
  marks.delete(path);
  rmSync(path, { force: true });
  closeSync(mark.fd);
}

/** Returns the instance in a live process's marker. Removes the marker of a crashed process. */
export function markOf(pid: number): InstanceId | undefined {
  const run = existingRunDirectory();
  if (run === undefined) return undefined;
  const suffix = `.${pid}.${EXTENSION}`;
  for (const name of readdirSync(run)) {
    if (!name.endsWith(suffix)) continue;
    const id = parseInstanceId(name.slice(0, -suffix.length));
    const path = join(run, name);
    const locked = openLocked(path, "leave");
    if (locked === "held" && id !== undefined) return id;
    if (typeof locked !== "number") continue;
    if (ownFolder() === undefined) rmSync(path, { force: true });
    closeSync(locked);
  }
  return undefined;
}
