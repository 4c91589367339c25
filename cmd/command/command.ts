import { Command, type CommandUnknownOpts } from "@commander-js/extra-typings";
import type { RoleEntry } from "../../lib/service/role/mod.ts";

/** The version and the built-in roles of the executable. */
export interface Program {
  readonly version: string;
  readonly roles: readonly RoleEntry[];
}

/** A command line that `--help` shows, and what it does. */
export type Example = readonly [commandLine: string, explanation: string];

/** The text of a command's `--help`, apart from its usage and options. */
export interface HelpParts {
  description: string;
  examples: readonly Example[];
  /** Extra paragraphs of help, printed after the examples. */
  notes?: string;
}

/** The maximum width of help text, which fits the narrowest common terminal. */
export const HELP_WIDTH = 80;

const HELP_PARTS = new WeakMap<object, HelpParts>();

/** Creates the parser for one command. It throws errors instead of printing them and exiting. */
export function createCommand(name: string, help: HelpParts) {
  const parts = ["", "Examples:", ...exampleLines(help.examples)];
  if (help.notes !== undefined) parts.push("", help.notes);
  const command = new Command(`cell ${name}`)
    .description(help.description)
    .helpOption("-h, --help", "show this help")
    .allowExcessArguments(false)
    .showSuggestionAfterError(true)
    .exitOverride()
    .configureHelp({ helpWidth: HELP_WIDTH })
    .configureOutput({ writeErr: () => {}, outputError: () => {} })
    .addHelpText("after", parts.join("\n"));
  HELP_PARTS.set(command, help);
  return command;
}

/** The texts that `createCommand` got for a command. The manual's reference is generated from them. */
export function helpPartsOf(command: AnyCommand): HelpParts {
  return HELP_PARTS.get(command)!;
}

/** Creates a subcommand, such as `put` of `cell kv`. The parent's help lists it with `summary`. */
export function createSubcommand(name: string, summary: string, help: HelpParts) {
  return createCommand(name, help).name(name).summary(summary);
}

/** The command as `parse` and tab completion see it. */
export type AnyCommand = CommandUnknownOpts;

/**
 * Formats examples with their explanations in a second column, or above each command line if any line would be too
 * wide.
 */
function exampleLines(examples: readonly Example[]): string[] {
  const commandWidth = Math.max(...examples.map(([commandLine]) => commandLine.length));
  const beside = examples.map(([commandLine, explanation]) => `  ${commandLine.padEnd(commandWidth)}  ${explanation}`);
  if (beside.every((line) => line.length <= HELP_WIDTH)) return beside;
  return examples.flatMap(([commandLine, explanation]) => [`  # ${explanation}`, `  ${commandLine}`]);
}
