import { orElse } from "../../base/mod.ts";
import { parseValue, type ValueType } from "./value_types.ts";

/** The help and the parser of an option that sets a key. */
interface Flag {
  /** Its line in `--help`. */
  readonly help: string;
  /** Such as "-e". */
  readonly short?: string;
  /** Whether `--help` and tab completion list the `names` of the key's type, which are its only values. */
  readonly hasChoices?: true;
  /** Reads the option's text. `before` is the value so far of a repeated option. @default the parser of the key's type */
  parse?(text: string, before: never): unknown;
}

/** What a row says of its key beside the type. */
interface KeyNotes<T> {
  /** The key's meaning in the reference, in Markdown. */
  readonly doc: string;
  /** The value of a key that the file leaves out. Without it the field is absent. */
  readonly default?: T;
  /** For the reference: what holds when the field is absent. */
  readonly unset?: string;
  readonly isRequired?: true;
  /** The command and the option that set the same, such as "deploy --min". With a `flag`: "deploy --min <count>". */
  readonly option?: string;
  /** Makes the command take `option` from this row. */
  readonly flag?: Flag;
  /** A value as it is written, for errors. */
  readonly example?: string;
}

/** One row of a table of keys. */
export interface Key<T = unknown> extends KeyNotes<T> {
  /** The tables and the name, such as "cell.biology.min_replicas". */
  readonly path: string;
  readonly type: ValueType<T>;
}

/** The rows whose values form one object, by the names of its fields. */
export type KeyGroup = { readonly [field: string]: Key };

/** All keys of a file. */
export type KeyTable = { readonly [group: string]: KeyGroup };

type AlwaysSet = { readonly default: unknown } | { readonly isRequired: true };
type ValueOf<Row> = Row extends { readonly type: ValueType<infer T> } ? T : never;

/** The object that the rows of a group give. */
export type Values<Group extends KeyGroup> =
  & { [Field in keyof Group as Group[Field] extends AlwaysSet ? Field : never]: ValueOf<Group[Field]> }
  & { [Field in keyof Group as Group[Field] extends AlwaysSet ? never : Field]?: ValueOf<Group[Field]> };

/** Declares a key. */
export function key<T>(path: string, type: ValueType<T>, notes: KeyNotes<NoInfer<T>> & AlwaysSet): Key<T> & AlwaysSet;
export function key<T>(path: string, type: ValueType<T>, notes: KeyNotes<NoInfer<T>>): Key<T>;
export function key<T>(path: string, type: ValueType<T>, notes: KeyNotes<T>): Key<T> {
  return { path, type, ...notes };
}

/** The rows of all groups. */
export function rowsOf(keys: KeyTable): Key[] {
  return Object.values(keys).flatMap(Object.values);
}

/** The object of a group, with the fields in the order of its rows. A field without a value or a default is left out. */
export function valuesOf<Group extends KeyGroup>(group: Group, valueOf: (row: Key) => unknown): Values<Group> {
  const entries = Object.entries(group).map(([field, row]) => [field, valueOf(row) ?? row.default]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** The object of a group from what `KeyReader.written` gave. What this version cannot read counts as not written. */
export function valuesOrDefaults<Group extends KeyGroup>(
  group: Group,
  written: { readonly [path: string]: unknown } = {},
): Values<Group> {
  return valuesOf(
    group,
    ({ path, type }) => path in written ? orElse(() => parseValue(type, written[path]), undefined) : undefined,
  );
}
