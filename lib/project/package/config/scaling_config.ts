import { ruleFlaw, RULES, type ScalingRules } from "../../../service/scaling_rules/mod.ts";
import { parseDurationMs, parsePercentage, parseSizeBytes } from "../../../base/mod.ts";
import { isTable, type TomlTable } from "../../../host/home/mod.ts";
import { type ConfigReader, show } from "./config_reader.ts";

/** The keys of `[cell.biology]` that scale a service by its load. */
export const SCALING_KEYS: readonly string[] = Object.values(RULES).map(({ key }) => key);

/** Each gives undefined for a value of another kind. `RULES` has the bounds. */
const READERS: { readonly [Name in keyof Required<ScalingRules>]: (value: unknown) => ScalingRules[Name] } = {
  cpuTarget: cpuShareOf,
  inFlightTarget: numberOf,
  rpsTarget: numberOf,
  p99TargetMs: durationOf,
  memoryTargetBytes: sizeOf,
  metric: textOf,
  metricTarget: numberOf,
  cooldownMs: (value) => /^0\s*[a-z]*$/i.test(String(value)) ? 0 : durationOf(value),
  minReplicasAt: (value) =>
    isTable(value)
      ? Object.fromEntries(Object.entries(value).map(([hours, count]) => [hours, numberOf(count) ?? NaN]))
      : undefined,
  timeZone: textOf,
};

/** The scaling rules of `[cell.biology]`. Throws INVALID_ARGUMENT with the file, the key and an example. */
export function readScaling(reader: ConfigReader, biology: TomlTable, maxReplicas: number | undefined): ScalingRules {
  const refused = (name: keyof ScalingRules, expected = RULES[name].expected) => {
    const { key } = RULES[name];
    const value = biology[key];
    const found = isTable(value) ? Object.entries(value).map((entry) => entry.map(show).join(" = ")) : [show(value)];
    return reader.refused(key, `[cell.biology] ${key}: expected ${expected}, found ${found.slice(0, 9).join(", ")}`);
  };
  const names = (Object.keys(RULES) as (keyof ScalingRules)[]).filter((name) => RULES[name].key in biology);
  const rules: ScalingRules = Object.fromEntries(names.map((name) => {
    const value = READERS[name](biology[RULES[name].key]);
    if (value === undefined) throw refused(name);
    return [name, value];
  }));
  const flaw = ruleFlaw(rules, maxReplicas);
  if (flaw !== undefined) throw refused(flaw.name, flaw.expected);
  return rules;
}

/** More than one core needs the percent sign: a bare 60 is meant as 60 %. */
function cpuShareOf(value: unknown): number | undefined {
  const share = typeof value === "string" ? parsePercentage(value) : numberOf(value);
  return share !== undefined && (share <= 1 || String(value).includes("%")) ? share : undefined;
}

function numberOf(value: unknown): number | undefined {
  if (typeof value === "string") return /^\s*\d+(\.\d+)?\s*$/.test(value) ? Number(value) : undefined;
  return typeof value === "number" ? value : undefined;
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value.trim() : undefined;
}

function durationOf(value: unknown): number | undefined {
  return typeof value === "string" ? parseDurationMs(value) : undefined;
}

function sizeOf(value: unknown): number | undefined {
  return typeof value === "string" ? parseSizeBytes(value) : undefined;
}
