import { CellError } from "../../base/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";

/** More problems than this are counted, not listed. */
const PROBLEMS_SHOWN_MAX = 100;
/** A problem that occurs more often than this is printed once, followed by a list of its other locations. */
const REPETITIONS_MAX = 3;
/** The maximum number of locations listed for a repeated problem. The rest are only counted. */
const PLACES_SHOWN_MAX = 5;
/** The number of characters kept from the end of a shortened path, which is its most informative part. */
const PATH_END_LENGTH = 40;
/** A longer source line is cut around the caret: generated files have lines of megabytes. */
const EXCERPT_LENGTH_MAX = 160;

/** An error or warning about a service's source file. */
export interface Problem {
  /** The absolute path. */
  file: string;
  /** The 1-based line number. */
  line: number;
  /** The 1-based column, in UTF-16 code units. */
  column: number;
  /**
   * The path within the signature, such as `save → args[0].options.onDone`. Empty if the problem is not about a type.
   */
  path: string;
  /** The description of the problem. */
  message: string;
  /** The suggested fix. */
  hint: string;
  /** The source line with a line below that marks the place. */
  excerpt: string;
  /** The module whose missing types may be the cause, and the type's name if the module lacks only that one. */
  missing?: { readonly module: string; readonly name?: string };
  /** Set for an error of the compiler, which a type check reports too. */
  isTypeError?: true;
}

/** Thrown when a file cannot be read as a service. Lists all of its problems. */
export class SchemaErrors extends CellError {
  constructor(readonly problems: readonly Problem[]) {
    super("INVALID_ARGUMENT", problemsText(problems), { data: { problems } });
  }
}

/** The line, the column and the excerpt of an offset in a text. */
export function locate(text: string, offset: number, length: number): Pick<Problem, "line" | "column" | "excerpt"> {
  const before = text.slice(0, offset);
  const line = before.split("\n").length;
  const lineStart = before.lastIndexOf("\n") + 1;
  const lineEnd = text.indexOf("\n", offset);
  const source = text.slice(lineStart, lineEnd === -1 ? undefined : lineEnd).replace(/\r$/, "");
  const column = offset - lineStart;
  const shift = Math.max(0, column - EXCERPT_LENGTH_MAX / 2);
  const shown = source.slice(shift, shift + EXCERPT_LENGTH_MAX);
  const caretLength = Math.max(1, Math.min(length, shown.length - (column - shift)));
  // Keep tabs, so that the caret lines up at any tab width.
  const indent = shown.slice(0, column - shift).replace(/[^\t]/g, " ");
  const gutter = String(line);
  return {
    line,
    column: column + 1,
    excerpt: `${gutter} | ${shown}\n${" ".repeat(gutter.length)} | ${indent}${"^".repeat(caretLength)}`,
  };
}

function problemsText(problems: readonly Problem[]): string {
  const groups = byMessage(problems);
  const shown = groups.slice(0, PROBLEMS_SHOWN_MAX).map(([first, ...others]) =>
    `${problemLine(first!)}\n${first!.excerpt.replace(/^/gm, "    ")}${
      alsoAt(first!, others).replace(/^(?=.)/, "\n    ")
    }`
  );
  const hidden = groups.slice(PROBLEMS_SHOWN_MAX).flat().length;
  return [...shown, ...(hidden > 0 ? [`and ${hidden} more problems`] : [])].join("\n\n");
}

/** Formats one line per problem. An often repeated problem gets one line with its other locations. */
export function problemLines(problems: readonly Problem[]): string[] {
  return byMessage(problems).map(([first, ...others]) =>
    [problemLine(first!), alsoAt(first!, others)].join(" ").trimEnd()
  );
}

/**
 * Groups the problems whose message is often repeated; each other problem is a group of its own. All problems in an npm
 * package's types are reported at one location, so messages at one location are also grouped if only their type names
 * differ.
 */
function byMessage(problems: readonly Problem[]): (readonly Problem[])[] {
  const same = groupedIfRepeated(problems, ({ message, hint }) => [message, hint]);
  const single = same.filter(({ length }) => length === 1).flat();
  const similar = groupedIfRepeated(
    single,
    (problem) => [placeText(problem), problem.message.replace(/\b[A-Z]\w*/g, ""), problem.hint],
  );
  return [...same.filter(({ length }) => length > 1), ...similar]
    .sort(([a], [b]) => problems.indexOf(a!) - problems.indexOf(b!));
}

function groupedIfRepeated(
  problems: readonly Problem[],
  keyOf: (problem: Problem) => readonly string[],
): (readonly Problem[])[] {
  const groups = Map.groupBy(problems, (problem) => keyOf(problem).join("\n"));
  return [...groups.values()].flatMap((group) => group.length > REPETITIONS_MAX ? [group] : group.map((one) => [one]));
}

function problemLine({ path, message, hint, ...place }: Problem): string {
  return `${placeText(place)}: ${path === "" ? "" : `${path}: `}${message}${hint === "" ? "" : `; ${hint}`}`;
}

function alsoAt(first: Problem, others: readonly Problem[]): string {
  if (others.length === 0) return "";
  const places = others.slice(0, PLACES_SHOWN_MAX).map((other) =>
    placeText(other) === placeText(first) ? `...${other.path.slice(-PATH_END_LENGTH)}` : placeText(other)
  );
  const hidden = others.length - places.length;
  return `(the same at ${others.length} more places: ${places.join(", ")}${hidden > 0 ? ", ..." : ""})`;
}

function placeText({ file, line, column }: Pick<Problem, "file" | "line" | "column">): string {
  return `${displayPath(file)}:${line}:${column}`;
}
