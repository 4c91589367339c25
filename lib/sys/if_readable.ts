import { readdirSync, readFileSync } from "node:fs";

/** The text of a file; undefined if it cannot be read for any reason. Files of /proc come and go, or are another user's. */
export function textIfReadable(path: string, encoding: BufferEncoding = "utf8"): string | undefined {
  try {
    return readFileSync(path, encoding);
  } catch {
    return undefined;
  }
}

/** The names in a folder; none if it cannot be read for any reason. */
export function namesIfReadable(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
