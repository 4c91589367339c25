import { CellError, didYouMean, shortened } from "../../../base/mod.ts";
import { isTable, type TomlFile, type TomlTable } from "./toml_file.ts";

/** More characters of a value help nobody. */
const SHOWN_LENGTH_MAX = 80;

/** One table of `node.toml`; every complaint names the file, the line and the key. */
export class NodeTableReader {
  constructor(
    private readonly file: TomlFile,
    private readonly prefix: string,
    private readonly values: TomlTable,
  ) {}

  /** Throws FAILED_PRECONDITION for a key that nothing reads. */
  refuseOthers(what: string, known: readonly string[]): void {
    const other = Object.keys(this.values).find((name) => !known.includes(name));
    if (other !== undefined) {
      throw this.unusable(`there is no ${what} ${this.prefix}${other}.${didYouMean(other, known)}`, other);
    }
  }

  /** A table in this one; undefined when it is not there. */
  table(name: string): NodeTableReader | undefined {
    const value = this.values[name];
    if (value === undefined) return undefined;
    if (!isTable(value)) throw this.unusable(`expected a table [${name}], found ${show(value)}`, name);
    return new NodeTableReader(this.file, `${name}.`, value);
  }

  /** What `read` makes of a value; `read` gives undefined for what is not as `expected`. `byDefault` where the key is not. */
  value<T, Default>(
    key: string,
    expected: string,
    read: (value: unknown) => T | undefined,
    byDefault: Default,
  ): T | Default {
    const value = this.values[key];
    if (value === undefined) return byDefault;
    const found = read(value);
    if (found !== undefined) return found;
    throw this.unusable(`${this.prefix}${key}: expected ${expected}, found ${show(value)}`, key);
  }

  /** The error for a file that says what cannot be, with the line of the key that it is about. */
  unusable(why: string, key?: string): CellError {
    const place = key === undefined ? this.file.path : this.file.placeOf(key);
    return new CellError("FAILED_PRECONDITION", `reading ${place}: ${why}`);
  }
}

function show(value: unknown): string {
  const text = JSON.stringify(value) ?? "nothing";
  return shortened(text, SHOWN_LENGTH_MAX);
}
