import { CellError, orElse } from "../../base/mod.ts";
import { isTable, parseToml, type Statement, TomlFile, type TomlTable, valueAt } from "../../host/toml/mod.ts";
import { type SettingValue, tomlValue } from "../proposal/mod.ts";

const STRING = /"(?:[^"\\\n]|\\.)*"|'[^'\n]*'/g;
/** An edit looks at this many places of one statement, because it parses the file for each. */
const PLACES_MAX = 200;

/**
 * Returns `text` with `value` at `keys`, and all other characters as they were. A list may only grow by its last item.
 * Throws FAILED_PRECONDITION if there is no place for the value.
 */
export function withValue(path: string, text: string, keys: readonly string[], value: SettingValue): string {
  const file = new TomlFile(path, text);
  const before = file.parse();
  const expected = merged(before, keys, value);
  if (Bun.deepEquals(before, expected)) return text;
  const lines = text.match(/[^\r\n]*(?:\r\n?|\n)|[^\r\n]+/g) ?? [];
  const statements = [...file.statements()];
  const candidates = valueAt(before, keys) === undefined ? withNewKey : withChangedValue;
  for (const candidate of candidates(lines, statements, keys, value)) {
    if (Bun.deepEquals(orElse(() => parseToml(candidate), undefined), expected)) return candidate;
  }
  throw new CellError(
    "FAILED_PRECONDITION",
    `editing ${file.placeOf(keys)}: found no place for ${keys.at(-1)} = ${tomlValue(value)}. ` +
      `Write it below [${keys.slice(0, -1).join(".")}] yourself, and try again`,
  );
}

function merged(table: unknown, [key, ...rest]: readonly string[], value: SettingValue): TomlTable {
  return {
    ...isTable(table) && table,
    [key!]: rest.length === 0 ? value : merged(valueAt(table, [key!]), rest, value),
  };
}

/** Tries the end of the key's table, a new table, a dotted key in an outer table, and the inline tables. */
function* withNewKey(
  lines: readonly string[],
  statements: readonly Statement[],
  keys: readonly string[],
  value: SettingValue,
): Generator<string> {
  const newline = /\r\n?|\n/.exec(lines[0] ?? "")?.[0] ?? "\n";
  const assignment = (depth: number): string => `${keys.slice(depth).join(".")} = ${tomlValue(value)}`;
  const inserted = (index: number, added: readonly string[]): string => {
    const head = lines.slice(0, index).join("").replace(/[^\r\n]$/, `$&${newline}`);
    return head + added.map((line) => line + newline).join("") + lines.slice(index).join("");
  };
  const tableDepth = keys.length - 1;
  for (let depth = tableDepth; depth >= 0; depth--) {
    const table = keys.slice(0, depth).join(".");
    const last = statements.findLast((one) =>
      one.table.join(".") === table &&
      !/^\s*(?:#|$)/.test(lines[one.start] ?? "")
    );
    if (last !== undefined) yield inserted(last.end, [assignment(depth)]);
    if (depth === tableDepth) {
      yield inserted(lines.length, [...lines.at(-1)?.trim() ? [""] : [], `[${table}]`, assignment(depth)]);
    }
    const inline = statements.find(({ document }) => valueAt(document, keys.slice(0, depth)) !== undefined);
    for (const tail of [" ", ","]) yield* replacements(lines, inline, /\{/g, () => `{ ${assignment(depth)}${tail}`);
  }
}

/** Tries to add a list's last item after each string or into empty brackets, and to replace each string. */
function* withChangedValue(
  lines: readonly string[],
  statements: readonly Statement[],
  keys: readonly string[],
  value: SettingValue,
): Generator<string> {
  const statement = statements.find(({ document }) => valueAt(document, keys) !== undefined);
  if (Array.isArray(value)) {
    const item = tomlValue(value.at(-1));
    yield* replacements(lines, statement, STRING, (found) => `${found}, ${item}`);
    yield* replacements(lines, statement, /\[/g, () => `[${item}`);
  }
  yield* replacements(lines, statement, STRING, () => tomlValue(value));
}

/** Yields the file once for each match of `pattern` in the statement, with only that match replaced. */
function* replacements(
  lines: readonly string[],
  statement: Statement | undefined,
  pattern: RegExp,
  replace: (found: string) => string,
): Generator<string> {
  if (statement === undefined) return;
  const text = lines.join("");
  const offset = lines.slice(0, statement.start).join("").length;
  const matches = lines.slice(statement.start, statement.end).join("").matchAll(pattern);
  for (const { 0: found, index } of matches.take(PLACES_MAX)) {
    yield text.slice(0, offset + index) + replace(found) + text.slice(offset + index + found.length);
  }
}
