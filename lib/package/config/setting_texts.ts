import { HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import type { KeyGroup } from "../../host/toml/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The values of settings, grouped and named as in `CELL_KEYS`. */
export type SettingValues = { readonly [Group in keyof typeof CELL_KEYS]?: object | undefined };

const TIME_UNITS = [["h", HOUR], ["m", MINUTE], ["s", SECOND]] as const;

/** Formats values in cell.toml syntax, by key path below `[cell]`. Unset and default values are omitted. */
export function settingTexts(values: SettingValues): Map<string, string> {
  const texts = new Map<string, string>();
  for (const [group, rows] of Object.entries<KeyGroup>(CELL_KEYS)) {
    const given = new Map(Object.entries(values[group as keyof SettingValues] ?? {}));
    for (const [field, row] of Object.entries(rows)) {
      const value: unknown = given.get(field);
      if (value === undefined || Bun.deepEquals(value, row.default)) continue;
      texts.set(row.path.slice("cell.".length), typeof value === "number" ? numberText(field, value) : textOf(value));
    }
  }
  return texts;
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Formats a number in the unit that the end of the field's name indicates. */
function numberText(field: string, value: number): string {
  if (field.endsWith("Ms")) return durationText(value);
  if (field.endsWith("Bytes")) return `${Number((value / MIB).toFixed(3))}MB`;
  return field.endsWith("Share") || field === "cpuTarget" ? `${Number((100 * value).toFixed(3))}%` : String(value);
}

function durationText(durationMs: number): string {
  if (durationMs === Infinity) return "never";
  const [unit, unitMs] = TIME_UNITS.find(([, ms]) => durationMs >= ms && durationMs % ms === 0) ?? ["ms", 1];
  return `${durationMs / unitMs}${unit}`;
}
