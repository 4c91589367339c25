import { orElse } from "../../base/mod.ts";
import { parseToml } from "./parse_toml.ts";

/** A table of a parsed TOML file. */
export type TomlTable = { [key: string]: unknown };

/** A header, an assignment, a comment or an empty line. */
export interface Statement {
  /** The index of its first line. */
  readonly start: number;
  /** The index after its last line. */
  readonly end: number;
  /** The keys of the header below which it stands. */
  readonly table: readonly string[];
  /** The document that it would be with only that header. */
  readonly document: object;
}

/** The search for an error's line gives up after this many lines, because each line parses all earlier ones again. */
const STATEMENT_LINES_MAX = 1000;
/** A share, a duration or a size without quotes. */
const UNQUOTED = /^\s*(\w+)\s*=\s*([\d.]+ *(?:%|(?:ms|[smhd]|[kmg]i?b?)\b))/i;

/** A TOML file that people write. Its errors begin with the path and the line, as `node.toml:7`. */
export class TomlFile {
  readonly #lines: readonly string[];

  constructor(readonly path: string, private readonly text: string) {
    this.#lines = text.split(/\r\n?|\n/);
  }

  /** The tables of the file. Throws SyntaxError, with the place. */
  parse(): TomlTable {
    try {
      return parseToml(this.text) as TomlTable;
    } catch (error) {
      const why = (error as Error).message.replace(/^TOML Parse error: /, "");
      const index = this.#brokenIndex();
      const [, key, bare] = UNQUOTED.exec(this.#lines[index] ?? "") ?? [];
      const advice = bare ? ` Write ${bare.endsWith("%") ? "a share" : "it"} in quotes: ${key} = "${bare}"` : "";
      throw new SyntaxError(`${this.#place(index)}: it is not TOML: ${why}.${advice}`, { cause: error });
    }
  }

  /** Returns `FILE:LINE` for the value at `keys` or, if the value is missing, for its table. */
  placeOf(keys: readonly string[]): string {
    if (keys.length === 0) return this.path;
    const found = this.statements().find(({ document }) => valueAt(document, keys) !== undefined);
    if (found === undefined) return this.placeOf(keys.slice(0, -1));
    // An inline table may span lines.
    const assignment = new RegExp(`(?:^|[{,.])\\s*["']?${RegExp.escape(keys.at(-1)!)}["']?\\s*=`);
    const lines = this.#lines.slice(found.start, found.end);
    return this.#place(found.start + Math.max(0, lines.findIndex((line) => assignment.test(line))));
  }

  /** Yields the headers, assignments, comments and empty lines of the file. */
  *statements(): Generator<Statement> {
    let header = "";
    let table: string[] = [];
    for (let start = 0, end = 1; end <= this.#lines.length && end - start <= STATEMENT_LINES_MAX; end++) {
      const lines = this.#lines.slice(start, end);
      const isHeader = /^\s*\[/.test(lines[0]!);
      const document = documentOf(isHeader ? lines : [header, ...lines]);
      if (document === undefined) continue;
      if (isHeader) {
        header = lines[0]!;
        table = keysOfHeader(document);
      }
      yield { start, end, table, document };
      start = end;
    }
  }

  #place(index: number): string {
    return index === -1 ? this.path : `${this.path}:${index + 1}`;
  }

  /** The index of the first line after the longest prefix that is valid TOML; -1 if the file is too long to search. */
  #brokenIndex(): number {
    if (this.#lines.length > STATEMENT_LINES_MAX) return -1;
    return this.#lines.findLastIndex((_, count) => documentOf(this.#lines.slice(0, count)) !== undefined);
  }
}

/** Whether a value of a TOML document is a table. */
export function isTable(value: unknown): value is TomlTable {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** The value that `keys` lead to through nested tables. */
export function valueAt(document: unknown, keys: readonly string[]): unknown {
  return keys.reduce((table, key) => isTable(table) && Object.hasOwn(table, key) ? table[key] : undefined, document);
}

function documentOf(lines: readonly string[]): object | undefined {
  return orElse(() => parseToml(lines.join("\n")), undefined);
}

function keysOfHeader(document: unknown): string[] {
  return isTable(document) ? Object.entries(document).flatMap(([key, inner]) => [key, ...keysOfHeader(inner)]) : [];
}
