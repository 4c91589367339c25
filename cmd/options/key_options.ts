import { Option } from "@commander-js/extra-typings";
import { toCellError, UsageError } from "../../lib/base/mod.ts";
import { durationReading, type KeyGroup, parseValue } from "../../lib/host/toml/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { warn } from "../terminal/warn.ts";

/**
 * Adds an option for each configuration key in `group` that has a `flag`. The command's action gets the value under the
 * key's field name.
 */
export function addKeyOptions<Command extends AnyCommand>(command: Command, group: KeyGroup): Command {
  for (const [field, { type, option: usage, flag }] of Object.entries(group)) {
    if (usage === undefined || flag === undefined) continue;
    const option = new Option(usage.replace(/^\S+ /, flag.short ? `${flag.short}, ` : ""), flag.help);
    option.attributeName = () => field;
    const parse = (text: string, before: unknown): unknown => {
      const reading = durationReading(text);
      if (reading !== undefined) warn([reading]);
      try {
        return flag.parse ? flag.parse(text, before as never) : parseValue(type, text);
      } catch (error) {
        // The message was written for TOML. Drop its "in quotes", which does not apply to a command line.
        throw new UsageError(toCellError(error).message.replace(" in quotes", ""));
      }
    };
    command.addOption(flag.hasChoices ? option.choices(type.names!) : option.argParser(parse));
  }
  return command;
}
