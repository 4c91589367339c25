import { CommanderError } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { didYouMeanWord } from "./did_you_mean.ts";
import { printLines } from "../terminal/stdout.ts";

/** Parses the arguments and runs the command's action. Throws UsageError when they do not fit the command. */
export async function parse(command: AnyCommand, args: readonly string[]): Promise<void> {
  const names = command.commands.map((action) => action.name());
  const [first = ""] = args;
  const action = names.includes(first) ? first : undefined;
  if (names.length > 0 && command.registeredArguments.length === 0 && action === undefined && isWord(first)) {
    // Do not echo a URL, which may be a secret such as a webhook's.
    const found = first.includes("://") ? "a URL" : `"${first}"`;
    throw new UsageError(`expected ${names.join(", ")}; found ${found}.${didYouMeanWord(first, names)}`);
  }
  // The parser looks for a subcommand even after `--`, so it must see none in `cell data -- push`.
  const operand = command.registeredArguments.find(({ required }) => required);
  if (operand !== undefined && args.at(-2) === "--" && !args.slice(0, -1).some((word) => names.includes(word))) {
    Object.assign(command, { commands: [] });
  }
  const help: string[] = [];
  for (const one of withActions(command)) {
    one.options.forEach(nameInErrors);
    one.configureOutput({ writeOut: (text) => help.push(text.trimEnd()) });
  }
  try {
    await command.parseAsync(args, { from: "user" });
  } catch (error) {
    if (error instanceof UsageError && action !== undefined) throw new UsageError(error.message, action);
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === EXIT.ok) return await printLines(help);
    if (error.code === "commander.help") throw new UsageError(`missing subcommand. ${names.join(", ")}`);
    const about = command.commands.find((one) => one.name() === action) ?? command;
    const isAlone = action !== undefined && error.code === "commander.missingArgument" && about.args.length === 0;
    const hint = operand && isAlone
      ? `. For the ${operand.name()} ${action}: \`${command.name()} [options] -- ${action}\``
      : "";
    throw new UsageError(rephrase(error, about) + hint, action);
  }
}

/** Returns a command and all its subcommands, recursively. */
function withActions(command: AnyCommand): AnyCommand[] {
  return [command, ...command.commands.flatMap(withActions)];
}

/** Returns the parser's error message, extended by a suggestion or by the arguments that the command accepts. */
function rephrase({ code, message }: CommanderError, command: AnyCommand): string {
  const text = message.replace(/^error: /, "").replace(/\n\(Did you mean (.*)\?\)$/, ". Did you mean $1?");
  const [, word, choices] = /^command-argument value '(.*)' is invalid .*Allowed choices are (.*)\.$/s.exec(text) ?? [];
  if (word !== undefined && choices !== undefined) {
    return `there is no "${word}" here. Allowed choices are ${choices}.${didYouMeanWord(word, choices.split(", "))}`;
  }
  const isCount = code === "commander.missingArgument" || code === "commander.excessArguments";
  if (!isCount) return text;
  const usage = command.registeredArguments.reduce(
    (line, argument) => line.replace(`<${argument.name()}>`, argument.argChoices?.join("|") ?? "$&"),
    command.createHelp().commandUsage(command).replace(" [options]", ""),
  );
  return `${text.replace(/\.$/, "")}. Write \`${usage}\``;
}

/** Prefixes errors about an option's value with the option's name. */
function nameInErrors(option: AnyCommand["options"][number]): void {
  const { parseArg, long } = option;
  if (parseArg === undefined || long == null) return;
  option.parseArg = <T>(value: string, previous: T): T => {
    try {
      return parseArg(value, previous);
    } catch (error) {
      if (!(error instanceof UsageError) || error.message.startsWith(long)) throw error;
      throw new UsageError(`${long}: ${error.message}`);
    }
  };
}

function isWord(text: string): boolean {
  return text !== "" && !text.startsWith("-");
}
