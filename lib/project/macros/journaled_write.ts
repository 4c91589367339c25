import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { replaceFile } from "../../host/sys/mod.ts";
import { digestOf, digestOfFile, notePath, readPlainText } from "./text_digest.ts";
import { placeObjection } from "./check_output_paths.ts";

const UUID = /^[0-9a-f-]{36}$/;
const READ_AND_WRITE = 0o666;
const PERMISSIONS = 0o777;

/** A change of one file's text. Undefined means that the file does not exist. */
export interface Change {
  /** The path relative to the project. */
  path: string;
  before: string | undefined;
  text: string | undefined;
}

/**
 * Applies all changes or none. On failure it undoes the applied changes and throws. After a kill or a power cut,
 * `finishWriting` completes them from the journal. The journal is in the home, so a cloned project cannot bring one.
 */
export function writeTogether(plans: readonly { project: string; changes: readonly Change[] }[]): void {
  const changing = plans.filter(({ changes }) => changes.length > 0);
  const undo: (() => void)[] = [];
  try {
    for (const { project, changes } of changing) {
      put(notePath("journal", project), JSON.stringify(changes), undo);
      // This folder marks the project's root, so that later commands find the same root.
      makeFolder(join(project, ".cell", "types"), undo);
    }
    for (const { project, changes } of changing) {
      for (const { path, text } of changes) put(join(project, path), text, undo);
    }
  } catch (error) {
    for (const step of undo.reverse()) step();
    throw error;
  }
  for (const { project, changes } of changing) closeJournal(project, changes);
}

/**
 * Completes the journaled changes of a command that was killed, and returns all that are now applied. A file that was
 * edited since is left unchanged.
 */
export function finishWriting(project: string): Change[] {
  const journal = readPlainText(notePath("journal", project));
  if (journal === undefined) return [];
  const changes: Change[] = JSON.parse(journal);
  const made: Change[] = [];
  for (const change of changes.filter(({ path }) => placeObjection(project, path) === undefined)) {
    const path = join(project, change.path);
    const holds = (text: string | undefined) => digestOfFile(path) === (text === undefined ? null : digestOf(text));
    removeHalfWritten(path);
    if (holds(change.before)) put(path, change.text, []);
    if (holds(change.text)) made.push(change);
  }
  closeJournal(project, made);
  return made;
}

/**
 * Whether a command in this home wrote this text to the path. The lock file cannot prove that, since it may come from a
 * clone.
 */
export function wasWrittenHere(path: string, text: string): boolean {
  return readPlainText(notePath("written", path)) === digestOf(text);
}

function closeJournal(project: string, made: readonly Change[]): void {
  for (const { path, text } of made) {
    const note = notePath("written", join(project, path));
    if (text === undefined) rmSync(note, { force: true });
    else writeFileSync(note, digestOf(text));
  }
  rmSync(notePath("journal", project));
}

/** Deletes the temporary file that a killed `replaceFile` left behind, which git would show as untracked. */
function removeHalfWritten(path: string): void {
  const prefix = `.${basename(path)}.`;
  for (const name of existsSync(dirname(path)) ? readdirSync(dirname(path)) : []) {
    if (name.startsWith(prefix) && UUID.test(name.slice(prefix.length))) rmSync(join(dirname(path), name));
  }
}

/** Writes or removes a file, and appends the reverse action to `undo`. */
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
