import { CellError, decodeText, KIB, UsageError } from "../../lib/base/mod.ts";
import { parseEnvironment } from "../../lib/project/package/mod.ts";
import { ENV_FILE_BYTES_MAX } from "../options/env_file.ts";
import { readBoundedFile, readStdin } from "../terminal/read_bounded.ts";
import { prompt, say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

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

/** Reads a secret's value with `readUnseen`. Throws UsageError if it is empty. */
export async function readSecret(name: string): Promise<string> {
  const value = await readUnseen(`Value of ${name}`);
  if (value !== "") return value;
  throw new UsageError(`the value of ${name} is empty. It is read from stdin: cell secret set SERVICE ${name} < FILE`);
}

/**
 * Decodes a value from UTF-8 or UTF-16. Strips the trailing line ends that `echo` and editors add to a single line, and
 * leaves multi-line text such as a PEM file unchanged. Throws INVALID_ARGUMENT for invalid bytes, without revealing
 * them.
 */
export function valueIn(bytes: Uint8Array): string {
  let text: string;
  try {
    text = decodeText(bytes, "the value");
  } catch {
    throw new CellError(
      "INVALID_ARGUMENT",
      "the value is not text in UTF-8 or UTF-16. Encode it first, such as with base64",
    );
  }
  const line = text.replace(/[\r\n]\s*$/, "");
  return line.includes("\n") ? text : line;
}

/** Reads secrets from environment files. "-" is stdin, and a later file wins. Throws UsageError. */
export async function readSecretsFiles(paths: readonly string[]): Promise<{ name: string; value: string }[]> {
  const secrets = (await Promise.all(paths.map(readSecretsFile))).flat();
  return [...new Map(secrets.map((secret) => [secret.name, secret])).values()];
}

async function readSecretsFile(path: string): Promise<{ name: string; value: string }[]> {
  if (path === "-" && process.stdin.isTTY) {
    throw new UsageError("--env-file -: a terminal would show the values. Use a pipe");
  }
  const source = path === "-" ? "stdin" : path;
  try {
    const bound = [ENV_FILE_BYTES_MAX, "the file is too long"] as const;
    const bytes = path === "-" ? await readStdin(...bound) : readBoundedFile(path, ...bound);
    return secretsIn(decodeText(bytes, source), source);
  } catch (error) {
    throw new UsageError(`--env-file: ${(error as Error).message}`);
  }
}

/**
 * Parses secrets from the text of an environment file. Throws INVALID_ARGUMENT, also if a value is empty or the file
 * has no secrets.
 */
export function secretsIn(text: string, source: string): { name: string; value: string }[] {
  const variables = parseEnvironment([], text, source, (line) => warn([line]));
  const secrets = Object.entries(variables).map(([name, value]) => ({ name, value }));
  if (secrets.length === 0) throw new CellError("INVALID_ARGUMENT", `${source} has no line NAME=VALUE`);
  const empty = secrets.find(({ value }) => value === "");
  if (empty !== undefined) throw new CellError("INVALID_ARGUMENT", `${source}: the value of ${empty.name} is empty`);
  return secrets;
}

/** Reads one line at the terminal without echo. Throws CANCELLED at Ctrl-C. */
export async function askUnseen(question: string, cancelled = "no secret was set"): Promise<string> {
  process.stdin.setRawMode(true);
  process.stdin.setEncoding("utf8");
  prompt(question);
  let typed: string[] = [];
  try {
    for await (const keys of process.stdin.iterator({ destroyOnReturn: false }) as AsyncIterable<string>) {
      for (const [index, key] of [...keys].entries()) {
        if (key === CTRL_C) throw new CellError("CANCELLED", cancelled);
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
