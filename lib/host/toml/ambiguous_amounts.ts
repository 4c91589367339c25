import { readFileSync, statSync } from "node:fs";
import { decodeText, MIB, orElse, parseDurationMs, parseSizeBytes } from "../../base/mod.ts";
import { isTable, TomlFile, type TomlTable } from "./toml_file.ts";

/**
 * The maximum size of a TOML file that is checked for ambiguous sizes and durations. Real settings files are far
 * smaller.
 */
const FILE_BYTES_MAX = 1 * MIB;
/** The keys that take a size: there "1M" is a mebibyte. */
const SIZE_KEY = /memory|^keep$/;
/** Tables whose values are the user's own texts. */
const FREE_TABLES: readonly string[] = ["env", "labels"];

/**
 * A warning for each size and duration in a file that its author may have meant otherwise, with how it is read. None for a
 * file that is missing or broken: its reader reports that.
 */
export function ambiguousAmounts(path: string): string[] {
  return orElse(() => {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) return [];
    const file = new TomlFile(path, decodeText(readFileSync(path), path));
    return warningsIn(file, file.parse(), []);
  }, []);
}

function warningsIn(file: TomlFile, table: TomlTable, above: readonly string[]): string[] {
  return Object.entries(table).flatMap(([name, value]) => {
    if (isTable(value)) return FREE_TABLES.includes(name) ? [] : warningsIn(file, value, [...above, name]);
    if (typeof value !== "string") return [];
    const reading = SIZE_KEY.test(name) ? sizeReading(value) : durationReading(value);
    return reading === undefined ? [] : [`${file.placeOf([...above, name])}: ${name}: ${reading}`];
  });
}

/**
 * Describes how an ambiguous size such as "2,048MB" was interpreted, since its comma may be a thousands separator.
 * Undefined for any other text.
 */
function sizeReading(text: string): string | undefined {
  if (!/^\s*[1-9]\d{0,2},\d{3}(?!\d)/.test(text) || parseSizeBytes(text) === undefined) return undefined;
  return `"${text}" is read as ${text.replace(",", ".")}: the comma is a decimal point. ` +
    `For thousands, write "${text.replace(",", "")}"`;
}

/**
 * Describes how an ambiguous duration such as "1M" was interpreted, since its author may have meant months. Undefined
 * for any other text.
 */
export function durationReading(text: string): string | undefined {
  const [, count] = /^\s*([\d.]+)\s*M\s*$/.exec(text) ?? [];
  if (count === undefined || parseDurationMs(text) === undefined) return undefined;
  return `"${text}" is read as ${count} ${Number(count) === 1 ? "minute" : "minutes"}. ` +
    `For months, write days, such as "${Math.round(Number(count) * 30)}d"`;
}
