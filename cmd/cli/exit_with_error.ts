import type { Program } from "./command.ts";
import { commandsOf } from "./commands.ts";
import { exitCodeOf } from "./exit_code.ts";
import { reportError } from "./report_error.ts";
import { asTransportUsage } from "../options/transport_option.ts";

/** Reports the failure of the command `name`, and ends the process with the error's exit code. */
export function exitWithError(thrown: unknown, program: Program, name: string | undefined): never {
  const error = asTransportUsage(thrown);
  reportError(error, commandsOf(program).some((entry) => entry.name === name) ? name : undefined);
  process.exit(exitCodeOf(error));
}
