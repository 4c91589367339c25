import { join, normalize } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import type { MacroInput } from "../../schema/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import { digestOf, LOCK_FILE, readPlainText } from "./text_digest.ts";
import { isObject, isTexts } from "./check_macro_answer.ts";
import { pathObjection, placeObjection } from "./check_output_paths.ts";

const FORMAT = 1;
const HEAD = "# Written by `cell expand`. Commit it. After a merge with conflicts, run `cell expand`.";
const CONFLICT_MARK = /^(?:<{7}|={7}|>{7}|\|{7})/;

/**
 * A macro's recorded answer for one tag and one input. Paths are relative to the project, and digests are SHA-256 in
 * hex.
 */
export interface Pin {
  file: string;
  type: string;
  macro: string;
  gene: string;
  input: string;
  /** The added properties as the macro returned them, so that the next tag's input can be built without a call. */
  properties: { [name: string]: string };
  /** The digest of each file, by path. */
  files: { [path: string]: string };
  /** The macro's input. A different answer to the same input shows that the macro has changed. */
  question: MacroInput;
}

/** An entry of the lock file: the digest of the declaration file that `cell expand` generated for the source `file`. */
export interface DeclarationPin {
  file: string;
  declaration: string;
}

/**
 * The content of `.cell/expand.lock`. After a git merge it may hold the recorded macro answers (pins) of both branches.
 */
export interface ExpandLock {
  pins: Pin[];
  declarations: DeclarationPin[];
}

/**
 * Reads a project's lock file, or returns an empty lock if there is none. Throws INVALID_ARGUMENT for a symbolic link,
 * a newer format, or a damaged line. With `force`, damaged lines are dropped instead.
 */
export function readLock(project: string, force: boolean): ExpandLock {
  const path = join(project, LOCK_FILE);
  const lock: ExpandLock = { pins: [], declarations: [] };
  const objection = placeObjection(project, LOCK_FILE);
  if (objection !== undefined && readPlainText(path) !== undefined) {
    throw new CellError("INVALID_ARGUMENT", `reading ${displayPath(path)}: ${objection}`);
  }
  for (const [index, line] of (readPlainText(path) ?? "").split("\n").entries()) {
    if (line.trim() === "" || line.startsWith("#") || CONFLICT_MARK.test(line)) continue;
    const refuse = (why: string) => new CellError("INVALID_ARGUMENT", `${displayPath(path)}:${index + 1}: ${why}`);
    const entry = parseObject(line);
    if (typeof entry["format"] === "number") {
      if (entry["format"] !== FORMAT) throw refuse(`its format is ${entry["format"]}, not ${FORMAT}. Use a newer cell`);
    } else if (isPin(entry)) lock.pins.push(entry);
    else if (isSourcePath(entry["file"]) && typeof entry["declaration"] === "string") {
      lock.declarations.push({ file: entry["file"], declaration: entry["declaration"] });
    } else if (!force) {
      throw refuse("this line is not a valid pin. Restore the file, or make it anew: cell expand --force");
    }
  }
  return lock;
}

/**
 * Serializes `.cell/expand.lock`, with one sorted line for each entry. Returns undefined if it records no macro answer.
 */
export function lockText({ pins, declarations }: ExpandLock): string | undefined {
  if (pins.length === 0) return undefined;
  const lines = new Set([...pins, ...declarations].map((entry) => JSON.stringify(entry)));
  return [HEAD, JSON.stringify({ format: FORMAT }), ...[...lines].sort(), ""].join("\n");
}

/** Parses a JSON object. Returns an empty object for any other text. */
function parseObject(text: string): { [name: string]: unknown } {
  const value: unknown = orElse(() => JSON.parse(text), {});
  return isObject(value) ? value : {};
}

function isPin(entry: { [name: string]: unknown }): entry is Pin & { [name: string]: unknown } {
  const { file, type, macro, gene, input, properties, files, question } = entry;
  return isSourcePath(file) && [type, macro, gene, input].every((text) => typeof text === "string") &&
    isObject(question) && digestOf(JSON.stringify(question)) === input &&
    isTexts(properties) && isTexts(files) && Object.keys(files).every((path) => pathObjection(path) === undefined);
}

function isSourcePath(path: unknown): path is string {
  return typeof path === "string" && path === normalize(path) && !/^(?:\/|\.\.\/)|\0/.test(path);
}
