import { UsageError } from "../../lib/base/mod.ts";
import type { AnyCommand, Program } from "../command/command.ts";
import { announceCommand, peersCommand } from "./announce.ts";
import { getCommand, watchCommand } from "./get.ts";
import { joinCommand } from "./join.ts";
import { keyCommand } from "./key.ts";
import { lookupCommand } from "./lookup.ts";
import { putCommand, rmCommand } from "./put.ts";
import { statsCommand } from "./stats.ts";

/** The subcommands of `cell dht`. */
export function subcommands(program: Program): AnyCommand[] {
  return [
    putCommand,
    getCommand,
    watchCommand,
    rmCommand,
    announceCommand,
    peersCommand,
    lookupCommand,
    statsCommand,
    joinCommand,
    keyCommand,
  ].map((create) => create(program).hook("preAction", refuseRoleOptions));
}

/** Throws UsageError for options before the subcommand's name. They belong to the role and would have no effect. */
function refuseRoleOptions(action: AnyCommand): void {
  const role = action.parent!;
  const stray = role.options.find((option) => role.getOptionValueSource(option.attributeName()) === "cli");
  if (stray === undefined) return;
  throw new UsageError(
    `${stray.long} before \`${action.name()}\` is for starting a node; its own options come after it`,
  );
}
