import { createReadStream } from "node:fs";
import { CellError, decodeText, KIB } from "../../lib/base/mod.ts";
import { parseEnvironment } from "../../lib/project/package/mod.ts";
import { prompt, say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { UsageError } from "../cli/usage_error.ts";

/** A variable has 128 KiB at most; in UTF-16 its text takes twice as many bytes. */
const INPUT_BYTES_MAX = 256 * KIB;
/** All secrets of a service have 256 KiB, and a file has names, quotes and comments too. */
const FILE_BYTES_MAX = 4 * INPUT_BYTES_MAX;
const ERASING = new Set(["\x7f", "\b"]);
const ENDING = new Set(["\r", "\n", "\x04"]);
const CTRL_C = "\x03";
const CTRL_U = "\x15";

/** The value of a secret: asked for without echo at a terminal, else all of stdin. Throws UsageError for an empty one. */
export async function readSecret(name: string): Promise<string> {
  const value = process.stdin.isTTY ? await askUnseen(`Value of ${name} (not shown): `) : valueIn(await readInput());
  if (value !== "") return value;
  throw new UsageError(`the value of ${name} is empty. It is read from stdin: cell secret set SERVICE ${name} < FILE`);
}

/**
 * The text in UTF-8 or UTF-16. A single line loses its line ends, which `echo` and editors add. Several lines, such as a PEM
 * file, stay as they are. Throws INVALID_ARGUMENT for other bytes, and names none of them.
 */
export function valueIn(bytes: Uint8Array): string {
  let text: string;
  try {
    text = decodeText(bytes, "the value");
  } catch {
    throw new CellError(
      "INVALID_ARGUMENT",
      "the value is no text in UTF-8 or UTF-16. Encode it first, such as with base64",
    );
  }
  const line = text.replace(/[\r\n]\s*$/, "");
  return line.includes("\n") ? text : line;
}

/** The secrets of files of variables; "-" is stdin, and a later file wins. Throws UsageError. */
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
    // The stream of `Bun.file` fails on /dev/null.
    const input = path === "-" ? Bun.stdin.stream() : createReadStream(path);
    const bytes = await readInput(input, FILE_BYTES_MAX, "the file is too long");
    return secretsIn(decodeText(bytes, source), source);
  } catch (error) {
    throw new UsageError(`--env-file: ${(error as Error).message}`);
  }
}

/** The secrets in the text of a file of variables. Throws INVALID_ARGUMENT, also for an empty value and for no secret. */
export function secretsIn(text: string, source: string): { name: string; value: string }[] {
  const variables = parseEnvironment([], text, source, (line) => warn([line]));
  const secrets = Object.entries(variables).map(([name, value]) => ({ name, value }));
  if (secrets.length === 0) throw new CellError("INVALID_ARGUMENT", `${source} has no line NAME=VALUE`);
  const empty = secrets.find(({ value }) => value === "");
  if (empty !== undefined) throw new CellError("INVALID_ARGUMENT", `${source}: the value of ${empty.name} is empty`);
  return secrets;
}

async function readInput(
  input: AsyncIterable<Uint8Array> = Bun.stdin.stream(),
  bytesMax = INPUT_BYTES_MAX,
  tooLong = "the value is too long: expected at most 128 KiB",
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of input) {
    chunks.push(chunk);
    byteCount += chunk.length;
    if (byteCount > bytesMax) throw new CellError("INVALID_ARGUMENT", tooLong);
  }
  return Buffer.concat(chunks);
}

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

/** A key that was pasted must not be cut off after its first line. */
function assertOneLine(rest: string, line: string): string {
  if (rest.trim() === "") return line;
  throw new UsageError("the value has several lines. Give it as a file: cell secret set SERVICE NAME < FILE");
}
