import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError } from "../base/mod.ts";
import { replaceFile } from "../sys/mod.ts";
import { parseObject } from "./expand_lock.ts";
import { shownPath } from "./expand_report.ts";
import { digestOf, digestOfFile, JOURNAL_FILE, LOCK_FILE, readPlainText } from "./generated_text.ts";
import { isObject } from "./macro_answer.ts";
import { pathObjection, placeObjection } from "./output_paths.ts";

const DECLARATION = /^\.cell\/types\/[^/]+\.expand\.d\.ts$/;
const UUID = /^[0-9a-f-]{36}$/;
const READ_AND_WRITE = 0o666;
const PERMISSIONS = 0o777;

/** One file's way from one text to another; undefined stands for no file. */
export interface Change {
  /** Below the project. */
  path: string;
  before: string | undefined;
  text: string | undefined;
}

/**
 * Makes all changes or none. A failure undoes those that were made, and throws. After a kill or a loss of power the journal
 * is left, and `finishWriting` makes the rest.
 */
export function writeTogether(plans: readonly { project: string; changes: readonly Change[] }[]): void {
  const changing = plans.filter(({ changes }) => changes.length > 0);
  const undo: (() => void)[] = [];
  try {
    for (const { project, changes } of changing) {
      // The folder marks the project, so every later command finds the same one.
      makeFolder(join(project, ".cell", "types"), undo);
      const entries = changes.map(({ path, before, text }) => ({
        path,
        before: before === undefined ? null : digestOf(before),
        text,
      }));
      put(join(project, JOURNAL_FILE), JSON.stringify({ entries }), undo);
    }
    for (const { project, changes } of changing) {
      for (const { path, text } of changes) put(join(project, path), text, undo);
    }
  } catch (error) {
    for (const step of undo.reverse()) step();
    throw error;
  }
  for (const { project } of changing) rmSync(join(project, JOURNAL_FILE));
}

/** Makes the remaining changes of a command that was killed. A file that somebody has changed since stays as it is. */
export function finishWriting(project: string): void {
  const journal = join(project, JOURNAL_FILE);
  const text = readPlainText(journal);
  if (text === undefined) return;
  const { entries } = parseObject(text);
  if (!Array.isArray(entries) || !entries.every((entry) => isEntry(project, entry))) {
    throw new CellError("INVALID_ARGUMENT", `${shownPath(journal)} is damaged. Remove it, and run cell expand again`);
  }
  for (const { path, before, text } of entries) {
    removeHalfWritten(join(project, path));
    if (digestOfFile(join(project, path)) === before) put(join(project, path), text, []);
  }
  rmSync(journal);
}

/** A kill inside `replaceFile` leaves its temporary file, which git would offer for a commit. */
function removeHalfWritten(path: string): void {
  const prefix = `.${basename(path)}.`;
  for (const name of existsSync(dirname(path)) ? readdirSync(dirname(path)) : []) {
    if (name.startsWith(prefix) && UUID.test(name.slice(prefix.length))) rmSync(join(dirname(path), name));
  }
}

function isEntry(project: string, entry: unknown): entry is { path: string; before: unknown; text?: string } {
  if (!isObject(entry)) return false;
  const { path, text } = entry;
  return typeof path === "string" && (text === undefined || typeof text === "string") &&
    (path === LOCK_FILE || DECLARATION.test(path) || pathObjection(path) === undefined) &&
    placeObjection(project, path) === undefined;
}

/** Writes or removes a file, and adds the way back to `undo`. */
function put(path: string, text: string | undefined, undo: (() => void)[]): void {
  const before = existsSync(path) ? readFileSync(path) : undefined;
  const mode = before === undefined ? READ_AND_WRITE & ~process.umask() : statSync(path).mode & PERMISSIONS;
  if (text === undefined) rmSync(path, { force: true });
  else {
    makeFolder(dirname(path), undo);
    replaceFile(path, text, mode);
  }
  undo.push(() => before === undefined ? rmSync(path, { force: true }) : replaceFile(path, before, mode));
}

function makeFolder(path: string, undo: (() => void)[]): void {
  if (existsSync(path)) return;
  makeFolder(dirname(path), undo);
  mkdirSync(path, { recursive: true });
  undo.push(() => readdirSync(path).length === 0 && rmdirSync(path));
}
