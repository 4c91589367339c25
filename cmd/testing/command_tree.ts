import { commandsOf } from "../cli/commands.ts";
import type { AnyCommand } from "../command/command.ts";
import { ROLES } from "../roles.ts";

/** The commands that run until they are stopped. */
export const ENDLESS: readonly string[] = [
  ...["run", "dev", "top", "forward", "nucleus", "worker", "registry serve"],
  ...ROLES.map(({ name }) => name),
];
/** The commands that only have subcommands. */
const GROUPS: readonly string[] = ["secret", "db", "kv", "registry", "registry key", "wait", "bundle"];

/** A command or a subcommand, with the words that name it. */
export interface NamedCommand {
  readonly words: readonly string[];
  readonly command: AnyCommand;
}

/** Loads every command of the table, and all of their subcommands. */
export async function commandTree(): Promise<NamedCommand[]> {
  const program = { version: "0.0.0", roles: ROLES };
  const below = (words: readonly string[], command: AnyCommand): NamedCommand[] => [
    ...GROUPS.includes(words.join(" ")) ? [] : [{ words, command }],
    ...command.commands.flatMap((inner) => below([...words, inner.name()], inner)),
  ];
  const loading = commandsOf(program).map(async ({ name, load }) => below([name], (await load()).command(program)));
  return (await Promise.all(loading)).flat();
}
