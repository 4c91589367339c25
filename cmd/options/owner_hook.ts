import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../lib/base/mod.ts";
import type { AnyCommand } from "../command/command.ts";

/** The commands that change the service in their first operand. A deploy names the owner in its plan. */
const CHANGING: readonly string[] = ["stop", "restart", "rm", "scale", "move", "rollback", "secret", "data"];
/** These name the owner only in another application's folder, so that they stay quick and quiet elsewhere. */
const VISITING: readonly string[] = ["exec", "logs", "ps", "status", "forward"];

/** Makes the command `name` say which application owns the service that it is given. */
export function withOwnerNote(name: string, command: AnyCommand): AnyCommand {
  const isChanging = CHANGING.includes(name);
  if (!isChanging && !VISITING.includes(name)) return command;
  return command.hook("preAction", async (_, { args: [operand] }) => {
    // The working folder may have been deleted.
    const isInProject = orElse(() => hasConfigAbove(process.cwd()), false);
    if (operand === undefined || !(isChanging || isInProject)) return;
    await (await import("./owner_note.ts")).sayOwner(operand, { isChanging, isInProject });
  });
}

function hasConfigAbove(folder: string): boolean {
  return existsSync(join(folder, "cell.toml")) || (folder !== dirname(folder) && hasConfigAbove(dirname(folder)));
}
