/** The reference of commands, from the same parsers and texts as `--help`. */
import { basename } from "node:path";
import { type CommandEntry, commandsOf } from "../../cmd/cli/commands.ts";
import { ENVIRONMENT_TEXT, EXIT_CODES_TEXT } from "../../cmd/cli/help.ts";
import { type AnyCommand, helpPartsOf } from "../../cmd/command/command.ts";
import { withStageOption } from "../../cmd/options/stage_option.ts";
import { ROLES } from "../../cmd/roles.ts";
import { version } from "../../package.json" with { type: "json" };
import { GUIDES, IN_SCRIPTS, INTRODUCTION, OTHER_FORMS } from "./commands_prose.ts";

const PROGRAM = { version, roles: ROLES };

/** The Markdown blocks of `commands.md`. */
export async function commandsPage(): Promise<string[]> {
  const groups = Map.groupBy(commandsOf(PROGRAM), ({ group }) => group);
  const sections: string[] = [];
  for (const [group, entries] of groups) {
    sections.push(`## ${group}`);
    for (const { name, load } of entries) {
      sections.push(...commandBlocks(withStageOption(name, (await load()).command(PROGRAM))));
    }
  }
  return [
    "<!-- `make reference` writes this page from the commands' help and scripts/reference. Change those. -->",
    "# Commands",
    INTRODUCTION,
    table(["command", "purpose", "guide"], [...groups.values()].flat().map(indexRow)),
    IN_SCRIPTS,
    ...[EXIT_CODES_TEXT, ENVIRONMENT_TEXT].flatMap((text) => textBlocks(`## ${text}`)),
    ...sections,
    OTHER_FORMS,
  ];
}

function indexRow({ name, summary }: CommandEntry): string[] {
  const guide = Object.keys(GUIDES).find((page) => GUIDES[page]!.includes(name));
  if (guide === undefined) throw new Error(`writing the reference: add the command ${name} to GUIDES`);
  return [`[\`${name}\`](#cell-${name})`, escaped(summary), `[${basename(guide)}.md](../${guide}.md)`];
}

/** The section of a command, followed by those of its subcommands. */
function commandBlocks(command: AnyCommand, parents: readonly string[] = []): string[] {
  const names = [...parents, command.name()];
  const help = command.createHelp();
  const { examples, notes } = helpPartsOf(command);
  const options = help.visibleOptions(command).filter(({ long }) => long !== "--help");
  const terms = [
    ...help.visibleArguments(command).map((one) => [one.name(), help.argumentDescription(one)] as const),
    ...options.map((one) => [one.flags, help.optionDescription(one)] as const),
  ];
  const rows = terms.filter(([, meaning]) => meaning !== "").map((
    [term, meaning],
  ) => [`\`${term}\``, escaped(meaning)]);
  const width = Math.max(...examples.map(([line]) => line.length));
  return [
    `${parents.length === 0 ? "###" : "####"} \`${names.join(" ")}\``,
    escaped(command.description()),
    fenced("text", help.commandUsage(command)),
    ...rows.length > 0 ? [table(["argument or option", "meaning"], rows)] : [],
    fenced("sh", examples.map(([line, explanation]) => `${line.padEnd(width)}  # ${explanation}`).join("\n")),
    ...notes === undefined ? [] : textBlocks(notes),
    ...command.commands.flatMap((subcommand) => commandBlocks(subcommand, names)),
  ];
}

/** The paragraphs of a help text. A paragraph that is laid out in columns keeps its layout. */
function textBlocks(text: string): string[] {
  return text.split("\n\n").map((lines) => lines.includes("  ") ? fenced("text", lines) : escaped(lines));
}

/** Escapes the characters that Markdown would take for emphasis or HTML, outside of code spans. */
function escaped(text: string): string {
  return text.replace(/`[^`]*`|[*<]/g, (found) => found.length === 1 ? `\\${found}` : found);
}

function fenced(language: string, code: string): string {
  return `\`\`\`${language}\n${code}\n\`\`\``;
}

function table(titles: string[], rows: readonly string[][]): string {
  return [titles, titles.map(() => "-"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`).join("\n");
}
