import { type ShellQuote, shellText } from "../../../lib/base/mod.ts";
import { type Candidate, complete } from "./candidates.ts";
import { readTypedLine } from "./typed_line_parser.ts";
import type { Program } from "../../command/command.ts";
import { printData } from "../../terminal/stdout.ts";
import { onOneLine } from "../../terminal/escape_controls.ts";

/**
 * Answers the completion scripts of the shells. Prints `files` if file names are candidates too, or else `words`, and
 * then the candidates. Users save these scripts, so the request and answer formats must not change:
 *
 * | `cell __complete` | used by | answer for each candidate |
 * |---|---|---|
 * | `line LINE WORDBREAKS`, up to the cursor | bash | a line: text quoted for the cursor's position, tab, description |
 * | `zsh WORD...`, the last as it was typed | zsh | the word and its display text, each followed by U+0000 |
 * | `fish WORD...` | fish | the word, tab, description, U+0000 |
 *
 * zsh and fish quote the text that they insert. Words with control characters are omitted if the format cannot carry
 * them, or if the shell would send them to the terminal.
 */
export async function main([mode = "", ...rest]: string[], program: Program): Promise<void> {
  if (mode === "line") await printData(await forBash(rest, program));
  else if (mode === "zsh" || mode === "fish") await printData(await forOthers(mode, rest, program));
}

async function forBash([line = "", breaks = ""]: string[], program: Program): Promise<string> {
  const { words, kept, quote } = readTypedLine(line, breaks);
  const { kind, candidates } = await fitting(words.slice(1), program);
  return [kind, ...candidates.map(({ value, about }) => described(insertedByBash(value.slice(kept), quote), about))]
    .map((record) => `${record}\n`).join("");
}

async function forOthers(mode: "zsh" | "fish", words: readonly string[], program: Program): Promise<string> {
  const last = words.at(-1) ?? "";
  const typed = mode === "fish" ? last : readTypedLine(last).words.join(" ");
  const { kind, candidates } = await fitting([...words.slice(0, -1), typed], program);
  const records = candidates.filter(({ value }) => canInsert(mode, value)).map(({ value, about }) => {
    if (mode !== "zsh") return described(value, about);
    return `${value}\0${onOneLine(value)}${about === undefined ? "" : `  -- ${onOneLine(about)}`}`;
  });
  return [kind, ...records].map((record) => `${record}\0`).join("");
}

/** Whether a shell inserts a word without sending control characters to its terminal: fish does send them, in quotes. */
function canInsert(mode: "zsh" | "fish", word: string): boolean {
  const other = word.replaceAll("\n", "");
  return mode === "zsh" || onOneLine(other) === other;
}

/** Returns the candidates that begin with the last word and are valid as an argument: UTF-8 without U+0000. */
async function fitting(
  words: readonly string[],
  program: Program,
): Promise<{ kind: "files" | "words"; candidates: Candidate[] }> {
  const { candidates, files } = await complete(words, program);
  const word = words.at(-1) ?? "";
  return {
    kind: files ? "files" : "words",
    candidates: candidates.filter(({ value }) =>
      value.startsWith(word) && !value.includes("\0") && value.isWellFormed()
    ),
  };
}

function described(text: string, about: string | undefined): string {
  // Omit the description of an empty candidate, or the shell would take the description for the candidate.
  return about === undefined || text === "" ? text : `${text}\t${onOneLine(about)}`;
}

/**
 * Returns the text for bash to insert. Bash closes an open quote itself, unless the inserted text ends with that quote.
 */
function insertedByBash(text: string, quote: ShellQuote): string {
  const inserted = shellText(text, quote);
  const closing = quote.slice(-1);
  return quote !== "" && inserted.endsWith(closing) ? inserted + closing : inserted;
}
