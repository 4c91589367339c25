import { CellError, didYouMean } from "../../base/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { portOwner, thrownText, userFrames } from "../errors/mod.ts";

/** The maximum number of problems listed for a file. The rest are only counted. */
const PROBLEMS_LISTED_MAX = 10;

/** The runtime's message for a name that a module does not export. */
const MISSING_EXPORT = /^Export named '(.+)' not found in module '(.+)'\.?$/s;
/** Matches the runtime's message for an unresolved import, capturing the specifier and the importer. */
const MISSING_MODULE = /^Cannot find (?:module|package) '(.+)' (?:imported )?from '?(.+?)'?$/s;

/** A source location in a message of the runtime's parser. */
interface Position {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/**
 * The error for a file that failed while it was imported: what failed, at which line, and what to do if that is known.
 * `name` is what the user calls the file.
 */
export async function importError(path: string, thrown: unknown, name = path): Promise<CellError> {
  // An error of ours, such as that of a service that is not known, is clear already.
  if (thrown instanceof CellError && userFrames(thrown).length === 0) return thrown;
  const problems = thrown instanceof AggregateError && thrown.errors.some(isBuildMessage) ? thrown.errors : [thrown];
  const texts: string[] = [];
  for (const problem of problems.slice(0, PROBLEMS_LISTED_MAX)) texts.push(await describe(path, problem, name));
  if (problems.length > PROBLEMS_LISTED_MAX) texts.push(`and ${problems.length - PROBLEMS_LISTED_MAX} more`);
  return new CellError("INVALID_ARGUMENT", texts.join("\n"), { cause: thrown });
}

async function describe(path: string, thrown: unknown, name: string): Promise<string> {
  if (!(thrown instanceof Error) && !isBuildMessage(thrown)) {
    return `${name} threw ${thrownText(thrown)} while it was imported`;
  }
  const { message } = thrown;
  const position = isBuildMessage(thrown) ? thrown.position : undefined;
  if (position) return `${position.file}:${position.line}:${position.column}: ${message}`;
  const missingModule = MISSING_MODULE.exec(message);
  if (missingModule !== null) return describeMissingModule(missingModule[1]!, missingModule[2]!, message);
  const missingExport = MISSING_EXPORT.exec(message);
  if (missingExport !== null) return describeMissingExport(path, missingExport[1]!, missingExport[2]!);
  const text = thrown instanceof Error ? thrownText(thrown) : message;
  return [`${name} threw while it was imported: ${text}`, ...portOwner(thrown)].join("\n");
}

/** Whether a thrown value is the runtime's parse or resolve message. Not all of those are instances of `Error`. */
function isBuildMessage(thrown: unknown): thrown is { message: string; stack?: string; position?: Position | null } {
  return typeof thrown === "object" && thrown !== null && "message" in thrown && "position" in thrown;
}

function describeMissingModule(specifier: string, importer: string, message: string): string {
  const place = placeOf(specifier, importer);
  const isPackage = !/^[./]/.test(specifier) && !specifier.includes(":");
  const advice = isPackage ? ` Install it beside the file: npm install ${specifier}` : "";
  return place === undefined ? `${message}.${advice}` : `${place}: cannot find "${specifier}".${advice}`;
}

async function describeMissingExport(path: string, name: string, module: string): Promise<string> {
  const place = placeOf(module, path) ?? path;
  if (module !== "cell" && !module.startsWith("cell:")) return `${place}: ${module} exports no ${name}`;
  // This import has no side effects: the module is already loaded, or the missing name would be unknown.
  const known = Object.keys(await import(module));
  const what = module === "cell"
    ? `"cell" exports no ${name}.`
    : `${module.slice("cell:".length)} has no method ${name}.`;
  const advice = module === "cell" ? "" : " If it is new, record the service's types again with cell check.";
  return `${place}: ${what}${didYouMean(name, known)}${advice}`;
}

/** Returns the location of a specifier in `file` for a message, on a best-effort basis. */
function placeOf(specifier: string, file: string): string | undefined {
  const text = textIfReadable(file);
  if (text === undefined) return undefined;
  for (const quote of ['"', "'"]) {
    const offset = text.indexOf(`${quote}${specifier}${quote}`);
    if (offset === -1) continue;
    const lines = text.slice(0, offset).split("\n");
    return `${file}:${lines.length}:${lines.at(-1)!.length + 1}`;
  }
  return undefined;
}
