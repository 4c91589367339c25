import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CellError, errorCode } from "../../../base/mod.ts";

/** Makes a private folder in `$TMPDIR`, which the caller removes. Throws FAILED_PRECONDITION. */
export function makeTemporaryFolder(prefix: string): string {
  try {
    return mkdtempSync(join(tmpdir(), prefix));
  } catch (error) {
    const advice = "Set TMPDIR to a folder that this user can write to.";
    throw new CellError("FAILED_PRECONDITION", `making a folder in ${tmpdir()}: ${errorCode(error)}. ${advice}`, {
      cause: error,
    });
  }
}
