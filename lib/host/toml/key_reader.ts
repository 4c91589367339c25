import { CellError, closestWord, type Code, didYouMean, orThrow, toCellError } from "../../base/mod.ts";
import { type Key, type KeyGroup, type KeyTable, rowsOf, type Values, valuesOf } from "./key_table.ts";
import { isTable, TomlFile, type TomlTable, valueAt } from "./toml_file.ts";
import { EntryError, parseValue, showValue } from "./value_types.ts";

/** Describes one kind of TOML file, such as node.toml. */
export interface FileFormat {
  readonly keys: KeyTable;
  /** The error code for problems in the file. */
  readonly code: Code;
  /** Returns advice for an unknown key, if its path shows what the author intended. */
  advice?(path: string, value: unknown): string | undefined;
}

/** Reads one file by its table of keys. Every error names the file, the line and the key. */
export class KeyReader {
  readonly #file: TomlFile;
  readonly #document: TomlTable;

  /** Throws for a text that is not TOML. `place` is the file's name in errors. */
  constructor(private readonly format: FileFormat, place: string, text: string) {
    this.#file = new TomlFile(place, text);
    this.#document = orThrow(() => this.#file.parse(), (cause) => new CellError(format.code, cause.message, { cause }));
  }

  /** The table at `keys`, if the file has it. Throws when another value stands there. */
  table(...keys: string[]): TomlTable | undefined {
    const value = valueAt(this.#document, keys);
    if (value === undefined || isTable(value)) return value;
    throw this.errorAt(keys, `expected a table [${keys.join(".")}], found ${showValue(value)}`);
  }

  /** Throws for the first unknown key in the table at `keys` or in a table below it. `paths` are the known keys there. */
  refuseUnknown(keys: string[] = [], paths = rowsOf(this.format.keys).map(({ path }) => path.split("."))): void {
    for (const [name, value] of Object.entries(this.table(...keys) ?? {})) {
      const below = paths.filter(([first]) => first === name).map((path) => path.slice(1));
      if (below.length === 0) {
        const advice = this.format.advice?.([...keys, name].join("."), value) ??
          this.#advice(keys, name, [...new Set(paths.map(([first]) => first!))]);
        throw this.refused([...keys, name], `there is no such key. ${advice}`);
      }
      if (below[0]!.length > 0) this.refuseUnknown([...keys, name], below);
    }
  }

  /** Parses and returns the values of a group of keys. */
  read<Group extends KeyGroup>(group: Group): Values<Group> {
    return valuesOf(group, (row) => this.#value(row, row.path.split(".")));
  }

  /** Parses a group of keys in a table whose name the user chooses, and removes that table from the document. */
  take<Group extends KeyGroup>(group: Group, ...keys: string[]): Values<Group> {
    this.refuseUnknown(keys, Object.values(group).map((row) => [nameOf(row)]));
    const values = valuesOf(group, (row) => this.#value(row, [...keys, nameOf(row)]));
    delete this.table(...keys.slice(0, -1))![keys.at(-1)!];
    return values;
  }

  /** Validates a group of keys, and returns their raw TOML values by path. */
  written(group: KeyGroup): TomlTable {
    const rows = Object.values(group).filter((row) => this.#value(row, row.path.split(".")) !== undefined);
    return Object.fromEntries(rows.map(({ path }) => [path, valueAt(this.#document, path.split("."))]));
  }

  /** Returns an error about the value at `keys`, with the file, the line and the key. */
  refused(keys: readonly string[], why: string): CellError {
    return this.errorAt(keys, `${keys.length > 1 ? `[${keys.slice(0, -1).join(".")}] ` : ""}${keys.at(-1)}: ${why}`);
  }

  /** Like `refused`, for a message that already names its key. */
  errorAt(keys: readonly string[], message: string): CellError {
    return new CellError(this.format.code, `${this.#file.placeOf(keys)}: ${message}`);
  }

  #value(row: Key, keys: readonly string[]): unknown {
    const value = valueAt(this.#document, keys);
    try {
      return value === undefined && !row.isRequired ? undefined : parseValue(row.type, value);
    } catch (error) {
      const why = `${toCellError(error).message}${row.example ? `. ${exampleOf(row)}` : ""}`.replace("?.", "?");
      throw this.refused(error instanceof EntryError ? [...keys, error.entry] : keys, why);
    }
  }

  /**
   * Returns advice for an unknown key: a similar key, or the table to which it belongs, or else all keys of this table.
   */
  #advice(keys: readonly string[], name: string, known: readonly string[]): string {
    const rows = rowsOf(this.format.keys);
    const nearest = [...keys, closestWord(name, known)[0]].join(".");
    const example = rows.find((row) => row.path === nearest && row.example);
    const guess = `${didYouMean(name, known)} ${example ? exampleOf(example) : ""}`.trim();
    const elsewhere = rows.map(({ path }) => path.split(".")).find((path) => path.includes(name));
    if (elsewhere === undefined) return guess || `The keys are ${known.join(", ")}.`;
    const table = elsewhere.slice(0, elsewhere.indexOf(name));
    const isValue = name === elsewhere.at(-1) && !isTable(valueAt(this.#document, [...keys, name]));
    const move = isValue ? `it below [${table.join(".")}].` : `[${[...table, name].join(".")}].`;
    return guess ? `${didYouMean(name, known).trim()} Otherwise write ${move}` : `Write ${move}`;
  }
}

function nameOf({ path }: Key): string {
  return path.split(".").at(-1)!;
}

function exampleOf(row: Key): string {
  return `Write for example ${nameOf(row)} = ${row.example}`;
}
