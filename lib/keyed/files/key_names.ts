import { HERE_SUFFIX, KEY_DATABASE_SUFFIX } from "../../host/home/mod.ts";

/** Follows the name of a database that `isHashed`. The label has the key as JSON. */
export const LABEL_SUFFIX = ".label";
/** The folder, within the data folder, through which the agent hands a restored database to the worker. It is not copied. */
export const RESTORE_FOLDER: string = `.key-restore${HERE_SUFFIX}`;
/** The files of `RESTORE_FOLDER`: the database to put in place, and the one that it replaces. */
export const RESTORED_FILE = "restored";
export const KEPT_FILE = "before.sqlite";

/** Leaves room for the suffixes within the 143 bytes that eCryptfs allows. */
const STEM_LENGTH_MAX = 120;
const HASHED_PREFIX_LENGTH = 40;

/**
 * Returns the name of a key's database. It has only lower-case ASCII, so keys stay apart on a file system that ignores
 * case or normalizes Unicode. It escapes UTF-16 units, so lone surrogates stay apart too.
 */
export function fileNameOf(key: string): string {
  const escaped = key.slice(0, STEM_LENGTH_MAX + 1).replace(/[^a-z0-9_-]/g, (unit) => {
    const code = unit.charCodeAt(0);
    return code < 256 ? `%${code.toString(16).padStart(2, "0")}` : `%u${code.toString(16).padStart(4, "0")}`;
  });
  if (escaped.length <= STEM_LENGTH_MAX) return `${escaped || "%"}${KEY_DATABASE_SUFFIX}`;
  const hash = new Bun.CryptoHasher("sha256").update(Buffer.from(key, "utf16le")).digest("hex");
  return `${escaped.slice(0, HASHED_PREFIX_LENGTH)}~${hash}${KEY_DATABASE_SUFFIX}`;
}

/** Whether a database's name is too short to hold its key. */
export function isHashed(name: string): boolean {
  return name.includes("~");
}

/** Returns the key of a database; undefined for any other file. `readLabel` returns the text of a file beside it. */
export function keyOfFileName(name: string, readLabel: (name: string) => string): string | undefined {
  if (!name.endsWith(KEY_DATABASE_SUFFIX)) return undefined;
  const stem = name.slice(0, -KEY_DATABASE_SUFFIX.length).replace(/^%$/, "");
  const key: unknown = isHashed(name)
    ? JSON.parse(readLabel(name + LABEL_SUFFIX))
    : stem.replace(/%u(\w{4})|%(\w\w)/g, (_, wide, narrow) => String.fromCharCode(parseInt(wide ?? narrow, 16)));
  return typeof key === "string" && fileNameOf(key) === name ? key : undefined;
}

/** The name under which a user gets a key's database. */
export function pulledNameOf(key: string): string {
  return `${fileNameOf(key).slice(0, -KEY_DATABASE_SUFFIX.length)}.sqlite`;
}
