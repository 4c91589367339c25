import { CellError, decodeText, KIB, orThrow, UsageError } from "../../lib/base/mod.ts";
import { readStdin } from "./read_bounded.ts";
import { prompt, say } from "./stderr.ts";

/** The maximum size of the input. A variable has at most 128 KiB, which takes twice as much in UTF-16. */
const INPUT_BYTES_MAX = 256 * KIB;
const ERASING = new Set(["\x7f", "\b"]);
const ENDING = new Set(["\r", "\n", "\x04"]);
const CTRL_C = "\x03";
const CTRL_U = "\x15";

/** Asks for a text without echo at a terminal, and otherwise reads all of stdin. */
export async function readUnseen(label: string): Promise<string> {
  return process.stdin.isTTY
    ? await askUnseen(`${label} (not shown): `)
    : valueIn(await readStdin(INPUT_BYTES_MAX, "the value is too long: expected at most 128 KiB"));
}

/**
 * Decodes a value from UTF-8 or UTF-16. Strips the trailing line ends that `echo` and editors add to a single line, and
 * leaves multi-line text such as a PEM file unchanged. Throws INVALID_ARGUMENT for invalid bytes, without revealing
 * them.
 */
export function valueIn(bytes: Uint8Array): string {
  const notText = "the value is not text in UTF-8 or UTF-16. Encode it first, such as with base64";
  const text = orThrow(() => decodeText(bytes, "the value"), () => new CellError("INVALID_ARGUMENT", notText));
  const line = text.replace(/[\r\n]\s*$/, "");
  return line.includes("\n") ? text : line;
}

/** Reads one line at the terminal without echo. Throws CANCELLED at Ctrl-C. */
async function askUnseen(question: string): Promise<string> {
  process.stdin.setRawMode(true);
  process.stdin.setEncoding("utf8");
  prompt(question);
  let typed: string[] = [];
  try {
    for await (const keys of process.stdin.iterator({ destroyOnReturn: false }) as AsyncIterable<string>) {
      for (const [index, key] of [...keys].entries()) {
        if (key === CTRL_C) throw new CellError("CANCELLED", "no secret was set");
        if (ENDING.has(key)) return assertOneLine([...keys].slice(index + 1).join(""), typed.join(""));
        if (ERASING.has(key)) typed.pop();
        else if (key === CTRL_U) typed = [];
        else typed.push(key);
      }
    }
    return typed.join("");
  } finally {
    process.stdin.setRawMode(false);
    process.stdin.pause();
    say("");
  }
}

/** Throws if more lines were pasted, so that a multi-line key is not silently truncated. */
function assertOneLine(rest: string, line: string): string {
  if (rest.trim() === "") return line;
  throw new UsageError("the value has several lines. Give it as a file: cell secret set SERVICE NAME < FILE");
}
