import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CellError, errorCode, orThrow } from "../../../base/mod.ts";

/** Makes a private folder in `$TMPDIR`, which the caller removes. Throws FAILED_PRECONDITION. */
export function makeTemporaryFolder(prefix: string): string {
  const advice = "Set TMPDIR to a folder that this user can write to.";
  return orThrow(
    () => mkdtempSync(join(tmpdir(), prefix)),
    (cause) =>
      new CellError("FAILED_PRECONDITION", `making a folder in ${tmpdir()}: ${errorCode(cause)}. ${advice}`, { cause }),
  );
}
