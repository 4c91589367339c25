import { type CellVersion, orElse } from "../../base/mod.ts";
import { parseValue, type ValueType } from "./value_types.ts";

/** The help and the parser of an option that sets a key. */
interface Flag {
  /** The option's description in `--help`. */
  readonly help: string;
  /** The short form of the option, such as "-e". */
  readonly short?: string;
  /** Whether `--help` and tab completion list the `names` of the key's type, which are its only values. */
  readonly hasChoices?: true;
  /** Reads the option's text. `before` is the value so far of a repeated option. @default the parser of the key's type */
  parse?(text: string, before: never): unknown;
}

/** The properties of a key other than its path and type. */
interface KeyNotes<T> {
  /** The key's meaning in the reference, in Markdown. */
  readonly doc: string;
  /** The value of a key that the file leaves out. Without it the field is absent. */
  readonly default?: T;
  /** The text in the reference that describes the behaviour when the key is not set. */
  readonly unset?: string;
  readonly isRequired?: true;
  /** The equivalent command-line option, such as "deploy --min". With a `flag`: "deploy --min <count>". */
  readonly option?: string;
  /** If set, the command's `option` is generated from this key. */
  readonly flag?: Flag;
  /** An example value in TOML syntax, for error messages. */
  readonly example?: string;
  /** The advice besides an upgrade, if a node is too old for the key. It follows "Upgrade it, or". */
  readonly insteadOfUpgrade?: string;
}

/** The declaration of one key of a TOML file. */
export interface Key<T = unknown> extends KeyNotes<T> {
  /** The key's dotted path, such as "cell.biology.min_replicas". */
  readonly path: string;
  readonly type: ValueType<T>;
}

/** The keys whose values form one settings object, by the object's field names. */
export type KeyGroup = { readonly [field: string]: Key };

/** All keys of a file. */
export type KeyTable<Row extends Key = Key> = { readonly [group: string]: { readonly [field: string]: Row } };

/** The settings that a file contains, by dotted key path, with their values as written. */
export type WrittenSettings = { readonly [path: string]: unknown };

type AlwaysSet = { readonly default: unknown } | { readonly isRequired: true };
type Always<T> = KeyNotes<NoInfer<T>> & AlwaysSet;
type ValueOf<Row> = Row extends { readonly type: ValueType<infer T> } ? T : never;

/** The type of the settings object that a group of keys produces. */
export type Values<Group extends KeyGroup> =
  & { [Field in keyof Group as Group[Field] extends AlwaysSet ? Field : never]: ValueOf<Group[Field]> }
  & { [Field in keyof Group as Group[Field] extends AlwaysSet ? never : Field]?: ValueOf<Group[Field]> };

/** Declares a key. */
export function key<T>(path: string, type: ValueType<T>, notes: Always<T>): Key<T> & AlwaysSet;
export function key<T>(path: string, type: ValueType<T>, notes: KeyNotes<NoInfer<T>>): Key<T>;
export function key<T>(path: string, type: ValueType<T>, notes: KeyNotes<T>): Key<T> {
  return { path, type, ...notes };
}

/**
 * The first version whose nodes obey a key. A table names it for single values instead, if older nodes behave as the
 * other values ask. A function names it for a key that has gained new kinds of values.
 */
type Since<T = never> = CellVersion | { readonly [value: string]: CellVersion } | ((value: T) => CellVersion);

/** A key of `cell.toml`. Its value may reach nodes of an older version. */
export type CellKey<T = unknown> = Key<T> & { readonly since: Since };

/** Declares a key of `cell.toml`. */
export function cellKey<T>(
  path: string,
  since: Since<NoInfer<T>>,
  type: ValueType<T>,
  notes: Always<T>,
): CellKey<T> & AlwaysSet;
export function cellKey<T>(
  path: string,
  since: Since<NoInfer<T>>,
  type: ValueType<T>,
  notes: KeyNotes<NoInfer<T>>,
): CellKey<T>;
export function cellKey<T>(path: string, since: Since<NoInfer<T>>, type: ValueType<T>, notes: KeyNotes<T>): CellKey<T> {
  return { path, since, type, ...notes };
}

/** Returns the version that a node needs for a key with this parsed value; undefined if any node will do. */
export function versionFor({ since }: CellKey, value: unknown): CellVersion | undefined {
  if (typeof since === "function") return since(value as never);
  return typeof since === "string" ? since : since[String(value)];
}

/** Returns the key declarations of all groups as one list. */
export function rowsOf<Row extends Key = Key>(keys: KeyTable<NoInfer<Row>>): Row[] {
  return Object.values(keys).flatMap(Object.values);
}

/**
 * Builds a group's settings object, with the fields in declaration order. A field without a value or a default is
 * omitted.
 */
export function valuesOf<Group extends KeyGroup>(group: Group, valueOf: (row: Key) => unknown): Values<Group> {
  const entries = Object.entries(group).map(([field, row]) => [field, valueOf(row) ?? row.default]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/**
 * Builds a group's settings object from the result of `KeyReader.written`. A value that this version cannot parse gets
 * its default.
 */
export function valuesOrDefaults<Group extends KeyGroup>(
  group: Group,
  written: WrittenSettings = {},
): Values<Group> {
  return valuesOf(
    group,
    ({ path, type }) => path in written ? orElse(() => parseValue(type, written[path]), undefined) : undefined,
  );
}
