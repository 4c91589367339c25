/** Reads the commands of a recipe from the manual and types them, so that a page and its test cannot differ. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CommandMachine, Finished } from "../harness/mod.ts";

/** The text of a page in `docs` from a heading up to the next one. Throws if the page has no such heading. */
function sectionOf(page: string, heading: string): string {
  const sections = readFileSync(join(import.meta.dir, `../../docs/${page}.md`), "utf8").split(/^#+ /m);
  const found = sections.find((text) => text.startsWith(`${heading}\n`));
  if (found === undefined) throw new Error(`docs/${page}.md has no heading "${heading}"`);
  return found;
}

/** The command lines of a section, indented or behind a prompt, without the explanations beside them. */
export function recipe(page: string, heading: string): string[] {
  const lines = [...sectionOf(page, heading).matchAll(/^(?: {4}|\w*\$ )([a-z(].*?)(?: {3,}.*)?$/gm)];
  if (lines.length === 0) throw new Error(`docs/${page}.md has no commands under "${heading}"`);
  return lines.map(([, line]) => line!);
}

/** The commands in backticks that a section has behind `words`, up to the end of that table row or paragraph. */
export function advice(page: string, heading: string, words: string): string[] {
  const passage = sectionOf(page, heading).split(/\n\n|\n(?=[|-])/).map((text) => text.replace(/\s+/g, " "))
    .find((text) => text.includes(words));
  const commands = [...passage?.slice(passage.indexOf(words)).matchAll(/`(cell [^`]*)`/g) ?? []];
  if (commands.length === 0) throw new Error(`docs/${page}.md has no commands behind "${words}"`);
  return commands.map(([, command]) => command!);
}

/** Types lines into a shell, each of which has to succeed. `names` replaces the manual's examples. Returns the last result. */
export async function type(
  machine: CommandMachine,
  lines: readonly string[],
  names: Readonly<Record<string, string>> = {},
): Promise<Finished> {
  let last: Finished | undefined;
  for (const line of lines) {
    const typed = Object.entries({ "/var/lib/cell": machine.home, ...names })
      .reduce((text, [example, name]) => text.replaceAll(example, name), line);
    last = await machine.bash(typed);
    if (last.exit !== 0) throw new Error(`${typed} exited with ${last.exit}:\n${last.stdout}${last.stderr}`);
  }
  if (last === undefined) throw new Error("there is no line to type");
  return last;
}
