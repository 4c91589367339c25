import { existsSync, mkdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { home, registryDirectory } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import {
  authorPath,
  compareHistories,
  type History,
  HistoryError,
  parseHistory,
  type PublicKey,
  sharedLines,
  shortKey,
} from "../core/mod.ts";
import { bytesIfThere } from "./read_registry_file.ts";
import { underRegistryLock } from "./registry_file_mutex.ts";

/** The authors whose histories this machine has stored, trusted or not. */
export function storedAuthorities(): PublicKey[] {
  const cwd = join(home(), "registry", "authors");
  if (!existsSync(cwd)) return [];
  const names = [...new Bun.Glob("*/*").scanSync({ cwd })].map((path) => basename(path));
  return names.filter((name) => /^[0-9a-f]{64}$/.test(name)).sort().map((name) => `ed25519:${name}`);
}

/**
 * Returns an author's locally stored history file, to serve to peers. Undefined if there is none, or if `authority` is
 * not a valid key.
 */
export function storedHistoryBytes(authority: PublicKey): Uint8Array | undefined {
  return /^ed25519:[0-9a-f]{64}$/.test(authority) ? bytesIfThere(pathOf(authority)) : undefined;
}

/** A text that changes whenever an author's stored history does. */
export function storedHistoryStamp(authority: PublicKey): string {
  const file = statSync(pathOf(authority), { throwIfNoEntry: false });
  return `${file?.ino} ${file?.size} ${file?.mtimeMs}`;
}

/**
 * Returns the best history of an author that this machine has seen. Its signatures were verified when it was stored.
 * Throws DATA_LOSS for a damaged file, since ignoring it would allow a rollback.
 */
export function storedHistory(authority: PublicKey, known?: History): History | undefined {
  const bytes = storedHistoryBytes(authority);
  try {
    return bytes && parseHistory(authority, bytes, known);
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    const advice = "Remove the file; the history is then fetched anew, without the check for a rollback.";
    throw new CellError("DATA_LOSS", `reading ${pathOf(authority)}: ${error.message}. ${advice}`, { cause: error });
  }
}

/**
 * Durably stores a fully verified history, unless the stored one is at least as good. Returns the better of the two.
 * Throws DATA_LOSS if they are forks of each other.
 */
export function storeHistory(history: History): Promise<History> {
  return underRegistryLock(() => {
    const stored = storedHistory(history.authority, history);
    if (stored === undefined) return writeHistory(history);
    const relation = compareHistories(history, stored);
    if (relation === "ahead" || relation === "overrules") return writeHistory(history);
    if (relation !== "forked") return stored;
    throw new CellError(
      "DATA_LOSS",
      `storing the history of ${shortKey(history.authority)}: it is a fork of the stored one from line ${
        sharedLines(history, stored) + 1
      } on`,
    );
  });
}

/** Replaces an author's locally stored history file. The caller must hold the registry lock. */
export function writeHistory(history: History): History {
  const path = join(registryDirectory(), authorPath(history.authority));
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFile(path, history.bytes);
  return history;
}

function pathOf(authority: PublicKey): string {
  return join(home(), "registry", authorPath(authority));
}
