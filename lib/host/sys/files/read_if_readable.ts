import { readdirSync, readFileSync } from "node:fs";
import { orElse, tolerating } from "../../../base/mod.ts";

/** The text of a file; undefined if it cannot be read for any reason. Files of /proc come and go, or are another user's. */
export function textIfReadable(path: string, encoding: BufferEncoding = "utf8"): string | undefined {
  return orElse(() => readFileSync(path, encoding), undefined);
}

/** The names in a folder; none if it cannot be read for any reason. */
export function namesIfReadable(folder: string): string[] {
  return orElse(() => readdirSync(folder), []);
}

/** The names in a folder; none if it is missing. Throws if it cannot be read for another reason. */
export function namesIfPresent(folder: string): string[] {
  return tolerating(["ENOENT"], () => readdirSync(folder)) ?? [];
}

/** Parses a JSON file and converts it with `read`. Undefined if the file is missing or damaged, or if `read` throws. */
export function jsonIfReadable<Json, T>(path: string, read: (json: Json) => T): T | undefined {
  return orElse(() => read(JSON.parse(readFileSync(path, "utf8"))), undefined);
}
