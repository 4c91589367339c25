import { CellError } from "../../base/mod.ts";
import { keysOf } from "../codec/mod.ts";

/**
 * Throws INVALID_ARGUMENT if a key of `json` that is not declared differs from a declared and absent one only by letter case,
 * `_` or `-`. Other undeclared keys may come from another version. A misspelt key is a mistake: if `dryrun` were dropped,
 * the method would run without `dryRun`.
 */
export function refuseMisspeltKeys(json: object, declared: readonly string[], path: string): void {
  const absent = declared.filter((name) => !Object.hasOwn(json, name));
  if (absent.length === 0) return;
  let bySpelling: Map<string, string> | undefined;
  for (const key of keysOf(json)) {
    if (declared.includes(key)) continue;
    bySpelling ??= new Map(absent.map((name) => [spellingOf(name), name]));
    const meant = bySpelling.get(spellingOf(key));
    if (meant === undefined) continue;
    throw new CellError("INVALID_ARGUMENT", `${path}: there is no property "${key}". Did you mean ${meant}?`);
  }
}

function spellingOf(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, "");
}
