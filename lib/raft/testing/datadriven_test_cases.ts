import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

/** Where the public cases lie: beside the project's folder, or where CELL_RAFT_CASES says. */
const FOLDER = process.env["CELL_RAFT_CASES"] ?? resolve(import.meta.dir, "../../../../shared/data/raft");

/** Whether the public cases are on this machine; tests that need them are skipped where they are not. */
export const HAS_PUBLIC_CASES = existsSync(FOLDER);

/** One case: a command with arguments, the lines below it, and the output that is expected. */
export interface PublicCase {
  /** File and line, for messages. */
  readonly place: string;
  readonly command: string;
  /** By name; a list keeps its elements. */
  readonly options: ReadonlyMap<string, readonly string[]>;
  readonly input: string;
  readonly expected: string;
}

/**
 * Reads a file in the "datadriven" format: paragraphs of a command, its input, a line `----` and the expected output,
 * with comments between them.
 */
export function readPublicCases(file: string): PublicCase[] {
  const lines = readFileSync(join(FOLDER, file), "utf8").split("\n");
  const cases: PublicCase[] = [];
  for (let index = 0; index < lines.length; index++) {
    if (lines[index]!.trim() === "" || lines[index]!.startsWith("#")) continue;
    const first = index;
    const separator = lines.indexOf("----", first);
    const blank = lines.indexOf("", separator);
    const end = blank === -1 ? lines.length : blank;
    const [command = "", ...words] = lines[first]!.replaceAll(/,\s+/g, ",").split(" ");
    cases.push({
      place: `${file}:${first + 1}`,
      command,
      options: new Map(words.map(parseOption)),
      input: lines.slice(first + 1, separator).join(" "),
      expected: lines.slice(separator + 1, end).join("\n"),
    });
    index = end;
  }
  return cases;
}

/** `name=value` or `name=(a,b)`. */
function parseOption(word: string): [string, string[]] {
  const [name = "", value = ""] = word.split("=");
  return [name, value.replaceAll(/[()]/g, "").split(",").filter((element) => element !== "")];
}
