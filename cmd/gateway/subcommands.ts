import type { AnyCommand } from "../cli/command.ts";
import { tokenCommand } from "./token.ts";

/** The subcommands of `cell gateway`. */
export function subcommands(): AnyCommand[] {
  return [tokenCommand()];
}
