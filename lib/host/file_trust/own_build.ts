import { statSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { describeUser } from "./user_accounts.ts";

const ROOT = 0;

/** Throws FAILED_PRECONDITION if a path belongs to neither this user nor root. `consequence` says what does not run. */
export function assertOwnBuild(paths: readonly string[], consequence: string): void {
  for (const path of paths) {
    const { uid } = statSync(path);
    if (uid === ROOT || uid === process.geteuid?.()) continue;
    const advice = "Run cell as that user, or work in a copy of your own";
    throw new CellError("FAILED_PRECONDITION", `${path} belongs to ${describeUser(uid)}, so ${consequence}. ${advice}`);
  }
}
