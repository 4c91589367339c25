import { sudoUser } from "../file_trust/mod.ts";

/** How a user runs `cell ...` as the one that a home belongs to. sudo drops CELL_HOME, so the command sets it. */
export function sudoCommand(uid: number, home: string, args = "..."): string {
  const path = /^[\w./@+-]+$/.test(home) ? home : `'${home.replaceAll("'", "'\\''")}'`;
  return `sudo -u ${sudoUser(uid)} CELL_HOME=${path} cell ${args}`;
}
