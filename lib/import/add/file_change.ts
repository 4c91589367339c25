import { parseToml, valueAt } from "../../host/toml/mod.ts";
import type { SettingValue } from "../proposal/mod.ts";
import { withValue } from "./edit_toml.ts";

/** The new text of a `cell.toml`. Paths are relative to the application. */
export interface FileChange {
  readonly path: string;
  /** The file whose text the change begins with. Null if the text is all new. */
  readonly from: string | null;
  readonly text: string;
  /** The lines that differ from that file, each after a `+` or a `-`. */
  readonly lines: readonly string[];
}

/** Returns a file that is all new. */
export function newFile(path: string, text: string): FileChange {
  return { path, from: null, text, lines: differingLines("", text) };
}

/** Returns the change with one more value. Throws like `withValue`. */
export function withSetting(change: FileChange, keys: readonly string[], value: SettingValue): FileChange {
  const text = withValue(change.path, change.text, keys, value);
  return { ...change, text, lines: [...change.lines, ...differingLines(change.text, text)] };
}

/** Returns the change with `item` in the list at `keys`. Throws like `withValue`. */
export function withItem(change: FileChange, keys: readonly string[], item: string): FileChange {
  const items = [valueAt(parseToml(change.text), keys) ?? []].flat() as string[];
  return items.includes(item) ? change : withSetting(change, keys, [...items, item]);
}

/** Compares two texts that differ in one stretch of lines. */
function differingLines(before: string, after: string): string[] {
  const removed = linesOf(before);
  const added = linesOf(after);
  for (const end of [0, -1]) {
    while (removed.length > 0 && removed.at(end) === added.at(end)) {
      removed.splice(end, 1);
      added.splice(end, 1);
    }
  }
  return [...removed.map((line) => `-${line}`), ...added.map((line) => `+${line}`)];
}

function linesOf(text: string): string[] {
  return text === "" ? [] : text.replace(/(?:\r\n?|\n)$/, "").split(/\r\n?|\n/);
}
