import { abridged, CellError, didYouMean, editDistance, withReason } from "../../base/mod.ts";
import { keysOf } from "../codec/mod.ts";

/** Shorter names are often one letter apart without being related, such as `date` and `data`. */
const TYPO_LENGTH_MIN = 5;

/**
 * Throws INVALID_ARGUMENT if a key of `json` that is not declared differs from a declared and absent one only by letter case,
 * `_`, `-` or one mistyped letter. Other undeclared keys may come from another version. A misspelt key is a mistake:
 * if `dryrun` were dropped, the method would run without `dryRun`.
 */
export function refuseMisspeltKeys(json: object, declared: readonly string[], path: string): void {
  const absent = declared.filter((name) => !Object.hasOwn(json, name));
  if (absent.length === 0) return;
  let spellings: string[] | undefined;
  for (const key of keysOf(json)) {
    if (declared.includes(key)) continue;
    spellings ??= absent.map(spellingOf);
    const written = spellingOf(key);
    const meant = absent[spellings.findIndex((spelling) => isMistyped(written, spelling))];
    if (meant === undefined) continue;
    throw new CellError("INVALID_ARGUMENT", `${path}: there is no property "${key}". Did you mean ${meant}?`);
  }
}

/** The error for a property that is not among the `known` ones. */
export function undeclaredProperty(path: string, name: string, known: readonly string[]): CellError {
  const near = didYouMean(name, known);
  const hint = near === "" && known.length > 0 ? ` It has ${abridged(known, 10).join(", ")}.` : near;
  const error = new CellError("INVALID_ARGUMENT", `${path}: there is no property "${name}".${hint}`);
  return near === "" ? error : withReason(error, { kind: "misspelt" });
}

function isMistyped(written: string, meant: string): boolean {
  if (written === meant) return true;
  if (meant.length < TYPO_LENGTH_MIN || Math.abs(written.length - meant.length) > 1) return false;
  // One edit leaves the beginning or the end as it is. Asking that first spares most of a visitor's keys the distance.
  const isNear = written.startsWith(meant.slice(0, 2)) || written.endsWith(meant.slice(-2));
  // `line1` and `line2` are two properties.
  return isNear && !/\d/.test(written + meant) && editDistance(written, meant) === 1;
}

function spellingOf(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, "");
}
