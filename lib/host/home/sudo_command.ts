import { shellText } from "../../base/mod.ts";
import { sudoUser } from "../file_trust/mod.ts";

/**
 * Returns the command line that runs `cell ...` as the owner of a home. sudo drops CELL_HOME, so the command sets it.
 */
export function sudoCommand(uid: number, home: string, args = "..."): string {
  return `sudo -u ${sudoUser(uid)} CELL_HOME=${shellText(home)} cell ${args}`;
}
