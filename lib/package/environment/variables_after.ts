/**
 * The variables of a new release. Those from `[cell.env]` follow the file, and those from `--env` stay until the user
 * changes them. A manifest tells the two apart: it has a fingerprint of each line of `[cell.env]`.
 */
import { sha256Of } from "../format/mod.ts";

/** A value may be a password, and one in 65,536 wrong guesses matches a fingerprint this short too. */
const FINGERPRINT_DIGITS = 4;

type Variables = { readonly [name: string]: string };

/** Variables, and the fingerprints of the `[cell.env]` that came with them; undefined without a `cell.toml`. */
export interface VariablesAndLines {
  readonly env: Variables;
  readonly lines: Variables | undefined;
}

/** The variables of a new release, and the names among them whose value from `--env` hides a line of `[cell.env]`. */
export interface MergedVariables {
  readonly env: Record<string, string>;
  readonly overriding: readonly string[];
}

/** Returns the fingerprints of the lines of `[cell.env]`. */
export function lineFingerprints(env: Variables = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, fingerprintOf(value)]));
}

/**
 * Applies a deploy to the variables of the release `before`. `asked` has the lines of `[cell.env]` and the options of
 * this deploy. The names in `unset` lose their earlier value.
 */
export function variablesAfter(
  before: VariablesAndLines,
  asked: VariablesAndLines,
  unset: readonly string[] = [],
): MergedVariables {
  const given = new Map(Object.entries(asked.env));
  const oldLines = new Map(Object.entries(before.lines ?? {}));
  const newLines = new Map(Object.entries(asked.lines ?? {}));
  const stays = ([name, value]: [string, string]): boolean => {
    const line = newLines.get(name);
    const isOption = given.has(name) && fingerprintOf(given.get(name)!) !== line;
    if (isOption || unset.includes(name)) return false;
    if (asked.lines === undefined) return true;
    // The file decides about the values that it has set. An option outlasts a deleted line, but not a new or edited one.
    return fingerprintOf(value) !== oldLines.get(name) && (line === undefined || line === oldLines.get(name));
  };
  const kept = Object.entries(before.env).filter(stays);
  return {
    env: { ...asked.env, ...Object.fromEntries(kept) },
    overriding: kept.filter(([name, value]) => given.has(name) && given.get(name) !== value).map(([name]) => name),
  };
}

function fingerprintOf(value: string): string {
  return sha256Of(new TextEncoder().encode(value)).slice(0, FINGERPRINT_DIGITS);
}
