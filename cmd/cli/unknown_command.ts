import { UsageError } from "../../lib/base/mod.ts";
import { servedNames } from "../../lib/host/home/mod.ts";
import type { CommandEntry } from "./commands.ts";
import { didYouMeanWord } from "./did_you_mean.ts";

/** The options that are valid without a command. */
const OPTIONS = ["--help", "--version"];

/** Returns the error for an unknown command, with a suggestion. `args` are the arguments after the command's name. */
export function unknownCommand(
  name: string,
  args: readonly string[],
  commands: readonly CommandEntry[],
  topics: readonly string[] = [],
): UsageError {
  if (/\.[cm]?[jt]sx?$/.test(name)) return new UsageError(`"${name}" is a file. Did you mean \`cell run ${name}\`?`);
  if (name.startsWith("-")) {
    return new UsageError(`there is no option "${name}".${didYouMeanWord(name, OPTIONS)}`);
  }
  const [next = "METHOD"] = args;
  const owner = commands.find((entry) => entry.name === next && actionsOf(entry).includes(name));
  const line = owner !== undefined
    ? `cell ${next} ${name}`
    : servedNames().includes(name)
    ? `cell call ${name} ${next}`
    : undefined;
  const names = [...commands.map((entry) => entry.name), "help", ...OPTIONS, ...topics];
  const advice = line === undefined ? didYouMeanWord(name, names) : ` Did you mean \`${line}\`?`;
  return new UsageError(`there is no command "${name}".${advice}`);
}

/** Returns the subcommands in a command's usage: `create`, `ls` and `revoke` for `token create|ls|revoke`. */
function actionsOf({ name, usage }: CommandEntry): string[] {
  return usage.slice(name.length).match(/\b[a-z]+\b/g) ?? [];
}
