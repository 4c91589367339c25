import {
  type Definition,
  type Definitions,
  DEFINITIONS_MAX,
  partsOf,
  type Type,
  TYPE_NODES_MAX,
} from "../../types/mod.ts";

/** What a definition is made for: a type, or the alias of a type that has no identity, such as `type Id = string`. */
export type DefinitionKey = object;

/** The named types that a reading has met. */
export class DefinitionTable {
  readonly types: Definitions = {};
  private readonly names = new Map<DefinitionKey, string>();
  private readonly taken = new Set<string>();
  /** How often each name was wanted, so that the next free one is found at once. */
  private readonly counts = new Map<string, number>();
  private readonly pending: { name: string; fill: () => void }[] = [];
  private nodes = 0;

  /** The reference to a type that has been met before. */
  find(key: DefinitionKey): Type | undefined {
    const name = this.names.get(key);
    return name === undefined ? undefined : { kind: "ref", name };
  }

  /** What there is too much of for one more definition; undefined if there is room. */
  get excess(): string | undefined {
    if (this.isTooLarge) return `${TYPE_NODES_MAX} types in all`;
    return this.names.size < DEFINITIONS_MAX ? undefined : `${DEFINITIONS_MAX} named types`;
  }

  /** Whether no document has room for what has been defined. */
  get isTooLarge(): boolean {
    return this.nodes > TYPE_NODES_MAX;
  }

  /**
   * Gives a type a name and defines it: now, or with `later` once everything that is being read has been read, so that
   * a long chain of types needs no deep stack.
   */
  define(key: DefinitionKey, wanted: string, body: () => Definition, later: boolean): Type {
    const name = this.freeName(wanted);
    this.names.set(key, name);
    const fill = (): void => {
      const definition = body();
      this.types[name] = definition;
      this.nodes += nodesOf(definition.type);
    };
    if (later) this.pending.push({ name, fill });
    else fill();
    return { kind: "ref", name };
  }

  /**
   * Defines what was left for later, and what that leaves in turn. Once it is too large the rest stays unread, which could
   * take minutes.
   */
  finish(): void {
    for (let next = this.pending.shift(); next !== undefined; next = this.pending.shift()) {
      if (this.isTooLarge) this.types[next.name] = { type: { kind: "unknown" } };
      else next.fill();
    }
  }

  /** Whether a type, if it is a name, leads to one that has been defined already. */
  isComplete(type: Type): boolean {
    for (let current = type; current.kind === "ref";) {
      if (!Object.hasOwn(this.types, current.name)) return false;
      current = this.types[current.name]!.type;
    }
    return true;
  }

  private freeName(wanted: string): string {
    const base = wanted === "__proto__" ? "Proto" : wanted;
    let count = this.counts.get(base) ?? 1;
    let name = count === 1 ? base : `${base}${count}`;
    while (this.taken.has(name)) name = `${base}${++count}`;
    this.counts.set(base, count);
    this.taken.add(name);
    return name;
  }
}

/** How many types a document has for this one, as its reader counts them. */
function nodesOf(type: Type): number {
  let count = 0;
  for (const pending = [type]; pending.length > 0; count++) pending.push(...partsOf(pending.pop()!));
  return count;
}
