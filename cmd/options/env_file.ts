import { CellError, decodeText, MIB, UsageError } from "../../lib/base/mod.ts";
import { readBoundedFile } from "../../lib/host/sys/mod.ts";

/**
 * The maximum size of an environment file. It allows for 128 KiB of variables or 256 KiB of secrets, plus comments, in
 * UTF-16.
 */
export const ENV_FILE_BYTES_MAX = 1 * MIB;

/** The text of the file that `--env-file` names, or of a `.env`. Throws a UsageError that begins with `prefix`. */
export function readEnvironmentFile(path: string, prefix = "--env-file: "): string {
  const tooLong = `${path}: the file is too long: expected at most ${ENV_FILE_BYTES_MAX / MIB} MiB`;
  try {
    return decodeText(readBoundedFile(path, ENV_FILE_BYTES_MAX, tooLong), path);
  } catch (error) {
    if (error instanceof CellError) throw new UsageError(`${prefix}${error.message}`);
    throw new UsageError(`${prefix}reading ${path}: ${(error as Error).message}`);
  }
}
