import type { AnyCommand } from "../command/command.ts";
import { configsAbove } from "./configs_above.ts";

/** The commands that change the service in their first operand. A deploy names the owner in its plan. */
const CHANGING: readonly string[] = ["stop", "restart", "rm", "scale", "move", "rollback", "secret", "data", "db"];
/** These name the owner only in another application's folder, so that they stay quick and quiet elsewhere. */
const VISITING: readonly string[] = ["exec", "logs", "ps", "status", "forward", "runs"];

/** Makes the command `name` say which application owns the service that it is given. */
export function withOwnerNote(name: string, command: AnyCommand): AnyCommand {
  const isChanging = CHANGING.includes(name);
  if (!isChanging && !VISITING.includes(name)) return command;
  return command.hook("preAction", async (_, { args: [operand] }) => {
    const isInProject = configsAbove(".").length > 0;
    if (operand === undefined || !(isChanging || isInProject)) return;
    await (await import("./owner_note.ts")).sayOwner(operand, { isChanging, isInProject });
  });
}
