import { parseToml } from "./parse_toml.ts";

/** A table of a parsed TOML file. */
export type TomlTable = { readonly [key: string]: unknown };

/** In a longer text the line of a mistake is not looked for. */
const LINES_TRIED_MAX = 1000;

/** A TOML file that people write. Its errors begin with the path and the line, as `node.toml:7`. */
export class TomlFile {
  constructor(
    readonly path: string,
    readonly text: string,
  ) {}

  /** The tables of the file. Throws SyntaxError, with the place and without a full stop. */
  parse(): TomlTable {
    try {
      return parseToml(this.text) as TomlTable;
    } catch (error) {
      const why = (error as Error).message.replace(/^TOML Parse error: /, "");
      throw new SyntaxError(`${this.#place(this.#brokenLine())}: it is not TOML: ${why}`, { cause: error });
    }
  }

  /** The path, with the first line that writes this key or its table, if there is one. */
  placeOf(key: string): string {
    const pattern = new RegExp(`^\\s*(?:\\[[^\\]]*\\b)?["']?${RegExp.escape(key)}\\b`);
    const index = this.text.split("\n").findIndex((line) => pattern.test(line));
    return this.#place(index === -1 ? undefined : index + 1);
  }

  #place(line: number | undefined): string {
    return line === undefined ? this.path : `${this.path}:${line}`;
  }

  /**
   * The parser does not say where it stopped: at the line behind the longest beginning that is a document. Undefined when
   * looking for that would take long.
   */
  #brokenLine(): number | undefined {
    const lines = this.text.split("\n");
    if (lines.length > LINES_TRIED_MAX) return undefined;
    for (let count = lines.length - 1; count > 0; count--) {
      try {
        parseToml(lines.slice(0, count).join("\n"));
        return count + 1;
      } catch {
        // Shorter.
      }
    }
    return 1;
  }
}

/** Whether a value of a TOML document is a table. */
export function isTable(value: unknown): value is TomlTable {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
