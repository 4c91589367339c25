/** The placeholder that an import leaves in a file instead of a password. Packing refuses it, since anyone can guess it. */
import { nameList } from "../../base/mod.ts";

const PLACEHOLDER = /CELL_NEEDS_\w+_HERE/g;

/** Returns the placeholder for the password of this name. It is one word, so that it breaks no build script. */
export function missingPassword(name: string): string {
  return `CELL_NEEDS_${name}_HERE`;
}

/** Returns the different placeholders in a text. */
export function missingPasswordsIn(text: string): string[] {
  return [...new Set(text.match(PLACEHOLDER))];
}

/** Says what to do about the placeholders in a file's text; undefined if it has none. */
export function missingPasswordAdvice(text: string): string | undefined {
  const found = missingPasswordsIn(text);
  if (found.length === 0) return undefined;
  return `replace ${nameList(found)} with the real value, and keep the file out of git. ` +
    "It deploys without encryption. To use a secret instead: cell help guide compose";
}
