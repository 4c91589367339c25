import { CellError } from "../../base/mod.ts";
import type { Variables } from "./variables.ts";
import { malformed } from "./malformed.ts";

/** The origin of a value. */
export interface Origin {
  /** Such as `compose.yaml:12`. */
  readonly at: string;
  /** The folder at which relative paths start, relative to the project. */
  readonly folder: string;
  readonly variables: Variables;
  /** The YAML tag, such as `!reset`. */
  readonly tag?: string | undefined;
}

/** A text before its variables are replaced, a list, a mapping, or nothing. */
export type EntryValue = string | Entry[] | Map<string, Entry> | undefined;

/** A value of a Compose file, with its position. Reading it as the wrong type throws INVALID_ARGUMENT. */
export class Entry {
  readonly at: string;

  constructor(readonly value: EntryValue, readonly origin: Origin) {
    this.at = origin.at;
  }

  /** Whether the value is a mapping, as in the long syntax of a key. */
  get isMapping(): boolean {
    return this.value instanceof Map;
  }

  /** The text, with its variables replaced. */
  text(): string | undefined {
    if (typeof this.value === "object") throw this.refused("expected one value, found several");
    return this.value && this.origin.variables.expand(this.value, this.at);
  }

  /** Whether the value is one of YAML's words for true. */
  isTrue(): boolean {
    return /^(?:true|yes|on|y)$/i.test(this.text() ?? "");
  }

  /** The items of a list. A single value counts as a list of one. */
  items(): Entry[] {
    return Array.isArray(this.value) ? this.value : this.value === undefined ? [] : [this];
  }

  /** The texts of a list. */
  texts(): string[] {
    return this.items().map((item) => item.text() ?? "");
  }

  /** The entries of a mapping, or of a list of `NAME` and `NAME=VALUE`. */
  fields(): Map<string, Entry> {
    if (this.value instanceof Map) return this.value;
    if (typeof this.value === "string") throw this.refused("expected NAME: VALUE, found a text");
    return new Map(
      this.items().map((item) => {
        const [, name = "", value] = /^([^=]*)(?:=(.*))?$/s.exec(item.text() ?? "")!;
        return [name, item.with(value?.split("$").join("$$"))];
      }),
    );
  }

  /** The entry of a key. It has no value if this is no mapping, or lacks the key. */
  get(key: string): Entry {
    return (this.value instanceof Map ? this.value.get(key) : undefined) ?? this.with(undefined);
  }

  /** The value of the short syntax, or the key that stands for it in the long one. */
  shortOr(key: string): Entry {
    return this.isMapping ? this.get(key) : this;
  }

  /** Another value at this position. */
  with(value: EntryValue): Entry {
    return new Entry(value, this.origin);
  }

  /** The error for a wrong value. */
  refused(why: string): CellError {
    return malformed(this.at, why);
  }
}
