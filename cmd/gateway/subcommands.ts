import type { AnyCommand } from "../command/command.ts";
import { tokenCommand } from "./token.ts";

/** The subcommands of `cell gateway`. */
export function subcommands(): AnyCommand[] {
  return [tokenCommand()];
}
