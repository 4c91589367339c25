import type { Setting, SettingValue } from "./proposal.ts";

/** A longer list is written with one item on each line. */
const LINE_LENGTH_MAX = 120;

/** Returns the text of a `cell.toml`. */
export function tomlText(settings: readonly Setting[]): string {
  const tables = [...Map.groupBy(settings, ({ table }) => table)].map(([table, rows]) => [
    ...rows.filter(({ key }) => key === undefined).flatMap(commentLines),
    `[${table}]`,
    ...rows.flatMap(keyLines),
  ]);
  return tables.map((lines) => `${lines.join("\n")}\n`).join("\n");
}

/** Returns a value as TOML, on one line. */
export function tomlValue(value: SettingValue): string {
  if (typeof value === "string") return quoted(value);
  if (typeof value !== "object") return String(value);
  if (Array.isArray(value)) return `[${value.map(tomlValue).join(", ")}]`;
  return `{ ${Object.entries(value).map(([key, item]) => `${keyText(key)} = ${tomlValue(item)}`).join(", ")} }`;
}

function keyLines(setting: Setting): string[] {
  const { key, value } = setting;
  if (key === undefined || value === undefined) return [];
  const line = `${keyText(key)} = ${tomlValue(value)}`;
  if (line.length <= LINE_LENGTH_MAX || !Array.isArray(value)) return [...commentLines(setting), line];
  return [...commentLines(setting), `${keyText(key)} = [`, ...value.map((item) => `  ${tomlValue(item)},`), "]"];
}

function commentLines({ comment }: Setting): string[] {
  return comment?.split("\n").map((line) => `# ${line.replace(/\p{Cc}/gu, " ")}`) ?? [];
}

function keyText(key: string): string {
  return /^[\w-]+$/.test(key) ? key : quoted(key);
}

function quoted(text: string): string {
  const isClearerLiteral = /["\\]/.test(text) && !/['\p{Cc}]/u.test(text);
  // TOML has the escapes of JSON, and also forbids a bare DEL.
  return isClearerLiteral ? `'${text}'` : JSON.stringify(text.toWellFormed()).replaceAll("\x7f", "\\u007f");
}
