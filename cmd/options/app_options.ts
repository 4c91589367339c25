import { UsageError } from "../../lib/base/mod.ts";
import type { AnyCommand } from "../command/command.ts";

const GLOBAL_OPTIONS = ["stage", "remote"];

/** Throws UsageError for an option on the command line that is not `allowed` for an application. */
export function assertAppOptions(command: AnyCommand, allowed: readonly string[], advice: string): void {
  const stray = command.options.find((option) =>
    command.getOptionValueSource(option.attributeName()) === "cli" &&
    ![...allowed, ...GLOBAL_OPTIONS].includes(option.name())
  );
  if (stray !== undefined) {
    throw new UsageError(`${stray.long} is for a single service, not for an application. ${advice}`);
  }
}
