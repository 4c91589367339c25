/**
 * Backs up `state.db`, which an upgraded agent may migrate, so that the upgrade can be rolled back. Service data, events
 * and the Raft store keep their formats, and are never restored.
 */
import { Database } from "bun:sqlite";
import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError, orElse, toCellError } from "../../base/mod.ts";
import { home, stateFile } from "../../host/home/mod.ts";
import { replaceFile, syncPath } from "../../host/sys/mod.ts";
import { roleOf } from "../../package/mod.ts";
import { scalingModeOf } from "../deployed/mod.ts";
import { formatOf, StateStore, type StoredService } from "../../state/mod.ts";
import { upgradeFile } from "./upgrade_files.ts";

/** Backs up the agent's state before an upgrade, replacing the previous upgrade's backup. */
export function backUpState(): void {
  try {
    copyState(upgradeFile("backup"));
  } catch (error) {
    const { code, message } = toCellError(error);
    throw new CellError(code, `backing up the state in ${home()}: ${message}`, { cause: error });
  }
}

function copyState(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  StateStore.copy(stateFile(), savedState());
  for (const name of [...readdirSync(folder), "."]) syncPath(join(folder, name));
}

/** Whether the state has another format than its backup, or cannot be read. */
export function isStateMigrated(): boolean {
  return orElse(() => formatAt(stateFile()), undefined) !== formatAt(savedState());
}

/**
 * Restores the agent's state from the backup made before the upgrade; no agent may have the state open. Returns a
 * message for the user if this undoes changes to services.
 */
export function restoreState(): string | undefined {
  const changed = orElse(changedServices, undefined);
  for (const suffix of ["-wal", "-shm"]) rmSync(stateFile() + suffix, { force: true });
  replaceFile(stateFile(), readFileSync(savedState()));
  if (changed === undefined) {
    return "Its state was damaged: repeat any deploy, rm or scale that it got during the upgrade";
  }
  if (changed.length === 0) return undefined;
  return `That has undone the changes to ${changed.join(", ")} during the upgrade: repeat them`;
}

/**
 * Returns the services that a user has changed since the backup. It omits built-in roles and the cluster's services,
 * because the agent redeploys those itself.
 */
function changedServices(): string[] {
  const summaries = (path: string) =>
    new Map(StateStore.read(path).filter(isByHand).map((one) => [one.name, summaryOf(one)]));
  const before = summaries(savedState());
  const now = summaries(stateFile());
  return [...new Set([...before.keys(), ...now.keys()])].filter((name) =>
    !Bun.deepEquals(before.get(name), now.get(name))
  );
}

function isByHand({ releases }: StoredService): boolean {
  return releases.every((release) => release.marks.kept === undefined && roleOf(release.package) === undefined);
}

function summaryOf(service: StoredService): unknown {
  const { replicas, minReplicas, maxReplicas, stopped, rules, releases } = service;
  const fixedReplicas = scalingModeOf(service) === "auto" ? undefined : replicas;
  return [fixedReplicas, minReplicas, maxReplicas, stopped, rules, releases.map((one) => [one.package, one.env])];
}

function savedState(): string {
  return join(upgradeFile("backup"), basename(stateFile()));
}

function formatAt(path: string): number {
  using database = new Database(path, { readonly: true });
  database.run("PRAGMA busy_timeout = 5000");
  return formatOf(database);
}
