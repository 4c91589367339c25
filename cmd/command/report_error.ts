import { CellError, errorCode, jsonText, OutcomeError, shortened, UsageError } from "../../lib/base/mod.ts";
import { effectiveUserId } from "../../lib/host/sys/mod.ts";
import { describeUser } from "../../lib/host/file_trust/mod.ts";
import { exitCodeOf } from "./exit_code.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say, sayJson } from "../terminal/stderr.ts";
import { failureObject, methodData } from "./failure_object.ts";
import { asksForJson } from "./json_option.ts";
import { hasPrintedJson } from "../terminal/stdout.ts";

/** The maximum length of an error's data on the terminal. */
const DATA_CHARACTERS_MAX = 2000;
/** The error codes that are not printed before the message, which is clear without them. */
const PLAIN_CODES = new Set(["UNKNOWN", "INVALID_ARGUMENT", "NOT_FOUND", "ALREADY_EXISTS"]);

/** Prints an error on stderr, with a stack trace if it is a bug in Cell. With `--json`, an object is the last line. */
export function reportError(error: unknown, command?: string): void {
  const style = stderrStyle();
  const isJson = asksForJson();
  // Scripts read the sentences of the other commands, so these stay before the object.
  const lines = isJson && command === "call" ? [] : describeError(error, command);
  for (const line of lines) {
    say(line.startsWith("error: ") ? style.red("error:") + line.slice("error:".length) : style.dim(line));
  }
  // A result on stdout describes the failure itself.
  if (isJson && !hasPrintedJson()) sayJson(failureObject(error));
}

/** Reports an error, and ends the process with the error's exit code. */
export function reportAndExit(error: unknown, command?: string): never {
  reportError(error, command);
  process.exit(exitCodeOf(error));
}

/** The lines that `reportError` prints, without colours. */
export function describeError(error: unknown, command?: string): string[] {
  if (error instanceof UsageError) {
    const words = ["cell", command, error.action].filter((word) => word !== undefined);
    return [`error: ${error.message}`, `See \`${words.join(" ")} --help\`.`];
  }
  if (error instanceof OutcomeError) return [`error: ${error.message}`];
  if (error instanceof CellError) {
    const code = PLAIN_CODES.has(error.code) ? "" : `${error.code}: `;
    return [`error: ${code}${error.message}`, ...dataLines(methodData(error).data)];
  }
  if (error instanceof Error && "syscall" in error) {
    if (error.syscall === "uv_cwd" && errorCode(error) === "ENOENT") {
      return ['error: the working folder was removed. Change to another one, or to its replacement: cd "$PWD"'];
    }
    const user = errorCode(error) === "EACCES" ? `; this command runs as ${describeUser(effectiveUserId())}` : "";
    return [`error: ${error.message}${user}`];
  }
  return [`error: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`];
}

/** Formats the data that a method attached to its error as one line of JSON. */
function dataLines(data: unknown): string[] {
  if (data === undefined) return [];
  const text = jsonText(data);
  if (text === "{}") return [];
  return [`data: ${shortened(text, DATA_CHARACTERS_MAX)}`];
}
