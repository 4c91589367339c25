import { UsageError } from "../../lib/base/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { isAppOperand } from "../remote/app_operand.ts";

const GLOBAL_OPTIONS = ["stage", "remote", "json"];

/** Throws UsageError for an option on the command line that is not `allowed` for an application. */
export function assertAppOptions(
  command: AnyCommand,
  allowed: readonly string[],
  advice = "Name the service instead of the folder",
): void {
  const stray = command.options.find((option) =>
    command.getOptionValueSource(option.attributeName()) === "cli" &&
    ![...allowed, ...GLOBAL_OPTIONS].includes(option.name())
  );
  if (stray !== undefined) {
    throw new UsageError(`${stray.long} is for a single service, not for an application. ${advice}`);
  }
}

/** Extends the parser of a service's name, so that it leaves the path of an application as it is. */
export function orApp(parseName: (text: string) => string): (text: string) => string {
  return (text) => isAppOperand(text) ? text : parseName(text);
}
