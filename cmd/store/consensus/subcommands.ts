import type { AnyCommand, Program } from "../../command/command.ts";
import { membersCommand } from "./members.ts";
import { recoverCommand } from "./recover.ts";
import { removeCommand } from "./remove.ts";
import { snapshotCommand } from "./snapshot.ts";
import { statusCommand } from "./status.ts";
import { transferCommand } from "./transfer.ts";

/** Returns the subcommands of `cell consensus`, which administer the store. */
export function subcommands(program: Program): AnyCommand[] {
  return [statusCommand, membersCommand, transferCommand, removeCommand, recoverCommand, snapshotCommand]
    .map((create) => create(program));
}
