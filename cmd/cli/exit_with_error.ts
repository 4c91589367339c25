import type { Program } from "../command/command.ts";
import { reportAndExit } from "../command/report_error.ts";
import { commandsOf } from "./commands.ts";
import { asTransportUsage } from "../options/transport_option.ts";

/** Reports the failure of the command `name`, and ends the process with the error's exit code. */
export function exitWithError(thrown: unknown, program: Program, name: string | undefined): never {
  const error = asTransportUsage(thrown);
  reportAndExit(error, commandsOf(program).some((entry) => entry.name === name) ? name : undefined);
}
