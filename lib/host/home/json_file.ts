/** The small JSON files of a home. Each is read whole and replaced whole, and only its owner may read it. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { errorCode } from "../../base/mod.ts";
import { replaceFile } from "../sys/mod.ts";

/** The options of `readJson`. */
interface ReadOptions {
  /** Called if the file is damaged. It may log, move the file away or throw. @default the file counts as missing */
  onDamage?(error: Error, isUnreadable: boolean): void;
  /** @default JSON.parse of the bytes as UTF-8 */
  parse?(bytes: Buffer): unknown;
}

/** The options of `writeJson`. */
interface WriteOptions {
  /** Indents the text and ends it with a newline, for a file that people read. @default false */
  readonly isIndented?: boolean;
  /** Whether to fsync the file. Without it, a power failure may damage the file. @default true */
  readonly isSynced?: boolean;
  readonly replacer?: (key: string, value: unknown) => unknown;
}

/** The result of `read` for a file's JSON; undefined if the file is missing or damaged. An error of `read` counts as damage. */
export function readJson<Json, T>(path: string, read: (json: Json) => T, options: ReadOptions = {}): T | undefined {
  let bytes: Buffer | undefined;
  try {
    bytes = readFileSync(path);
    return read(options.parse ? options.parse(bytes) : JSON.parse(bytes.toString()));
  } catch (error) {
    if (errorCode(error) !== "ENOENT") options.onDamage?.(error as Error, bytes === undefined);
    return undefined;
  }
}

/** Replaces a file with JSON. Throws like `replaceFile`, or plain file system errors if `isSynced` is false. */
export function writeJson(
  path: string,
  json: unknown,
  { isIndented, isSynced = true, replacer }: WriteOptions = {},
): void {
  const text = isIndented ? `${JSON.stringify(json, replacer, 2)}\n` : JSON.stringify(json, replacer);
  if (isSynced) return replaceFile(path, text);
  writeFileSync(`${path}.new`, text, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
