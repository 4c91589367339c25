import { CellError, shortened } from "../../base/mod.ts";
import { TRANSPORT_VARIABLE } from "../../rpc/routing/mod.ts";
import { curlyQuotesTaken, inCurlyQuotes } from "./curly_quotes.ts";
import { parseEnvFile } from "./env_file.ts";
import { ENVIRONMENT_BYTES_MAX, VARIABLES_MAX } from "../format/mod.ts";

const NAME_PATTERN = /^[A-Za-z_][A-Za-z0-9_.-]*$/;
const NAME_RULE = "letters, digits, underscores, dots and hyphens, and no digit first";
/** The prefix of the variable names that are reserved for Cell. */
const OWN_PREFIX = "CELL_";
/** The secret that encrypts the backup of `[cell.data]`. */
export const BACKUP_KEY_SECRET = "CELL_BACKUP_KEY";
/** The secret with "USER:PASSWORD@REGISTRY" for the registry of a service's image. Only agents read it. */
export const REGISTRY_LOGIN_SECRET = "CELL_REGISTRY_LOGIN";
/** The variables with the reserved prefix that users may set. */
const OPEN_NAMES: ReadonlySet<string> = new Set([TRANSPORT_VARIABLE, BACKUP_KEY_SECRET, REGISTRY_LOGIN_SECRET]);
/** The variable that makes the binary act as Bun instead of Cell. */
const RUNTIME_SWITCH = "BUN_BE_BUN";
/** The overhead of each variable: the equals sign and the terminating zero. */
const SEPARATORS_BYTES = 2;
/** The maximum length of a name in an error message. */
const SHOWN_LENGTH_MAX = 80;

/**
 * Parses `--env NAME=VALUE` arguments and the text of an `--env-file`. Arguments override the file, and later values
 * override earlier ones. Values are literal, newlines included, except that curly quotes, which no shell strips, are
 * removed with a warning. Throws INVALID_ARGUMENT, which names the wrong argument or line and shows how to write it.
 */
export function parseEnvironment(
  assignments: readonly string[],
  envFileText?: string,
  envFileName = "--env-file",
  warn: (line: string) => void = () => {},
): Record<string, string> {
  const variables = new Map<string, string>(
    envFileText === undefined ? [] : parseEnvFile(envFileText, envFileName, nameProblemInFile, warn),
  );
  for (const assignment of assignments) {
    const [name, value] = parseAssignment(assignment);
    const curly = inCurlyQuotes(value);
    const isQuoted = curly?.rest === "";
    if (isQuoted) warn(curlyQuotesTaken("--env", name));
    variables.set(name, isQuoted ? curly.value : value);
  }
  const env = Object.fromEntries(variables);
  checkEnvironment(env, "the environment");
  return env;
}

/** Throws INVALID_ARGUMENT unless a program can be started with these variables. `what` begins the message. */
export function checkEnvironment(env: { readonly [name: string]: string }, what: string): void {
  const entries = Object.entries(env);
  if (entries.length > VARIABLES_MAX) {
    throw invalid(`${what}: expected at most ${VARIABLES_MAX} variables, found ${entries.length}`);
  }
  let bytes = 0;
  for (const [name, value] of entries) {
    const problem = nameProblem(name);
    if (problem !== undefined) throw invalid(`${what}: ${problem}`);
    if (value.includes("\0")) throw invalid(`${what}: ${name}: a value cannot hold a NUL character`);
    const size = Buffer.byteLength(name) + Buffer.byteLength(value) + SEPARATORS_BYTES;
    if (size > ENVIRONMENT_BYTES_MAX) {
      throw invalid(
        `${what}: ${name}: name and value have ${size} bytes, and a program can be given ${ENVIRONMENT_BYTES_MAX} at most. ` +
          "Put the value into a file and give its path.",
      );
    }
    bytes += size;
  }
  if (bytes > ENVIRONMENT_BYTES_MAX) {
    throw invalid(`${what}: all variables together have ${bytes} bytes, expected at most ${ENVIRONMENT_BYTES_MAX}`);
  }
}

function parseAssignment(assignment: string): [name: string, value: string] {
  const end = assignment.indexOf("=");
  if (end === -1) {
    const name = show(assignment);
    const example = NAME_PATTERN.test(assignment) ? `--env ${assignment}="$${assignment}"` : "--env NAME=VALUE";
    throw invalid(`--env ${name}: expected NAME=VALUE, found no "=". Write ${example}`);
  }
  const name = assignment.slice(0, end);
  const problem = nameProblem(name);
  if (problem !== undefined) throw invalid(`--env: ${problem}`);
  return [name, assignment.slice(end + 1)];
}

/** Returns why a variable's name is invalid, or undefined if it is valid. */
function nameProblem(name: string): string | undefined {
  if (name === "") return "a variable without a name: expected NAME=VALUE";
  if (!NAME_PATTERN.test(name)) return `${show(name)} is not a valid variable name: expected ${NAME_RULE}`;
  if (name.startsWith(OWN_PREFIX) && !OPEN_NAMES.has(name)) {
    return `${show(name)}: names that begin with ${OWN_PREFIX} belong to cell itself`;
  }
  if (name === RUNTIME_SWITCH) return `${name} would keep the service from starting: it makes cell another program`;
  return undefined;
}

/** Like `nameProblem`, but does not show a malformed name, which is often a line of an unquoted multi-line secret. */
function nameProblemInFile(name: string): string | undefined {
  if (name === "" || NAME_PATTERN.test(name)) return nameProblem(name);
  return `the text before "=" is not a valid variable name: expected ${NAME_RULE}`;
}

function show(text: string): string {
  return JSON.stringify(shortened(text, SHOWN_LENGTH_MAX));
}

function invalid(message: string): CellError {
  return new CellError("INVALID_ARGUMENT", message);
}
