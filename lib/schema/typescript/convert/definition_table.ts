import {
  type Definition,
  type Definitions,
  DEFINITIONS_MAX,
  partsOf,
  type Type,
  TYPE_NODES_MAX,
} from "../../types/mod.ts";

/**
 * The identity of a definition: a type, or the alias of a type without its own identity, such as `type Id = string`.
 */
export type DefinitionKey = object;

/** Collects the named types found while reading a service's source, and gives each a unique name. */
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

  /** The limit that one more definition would exceed, or undefined. */
  get excess(): string | undefined {
    if (this.isTooLarge) return `${TYPE_NODES_MAX} types in all`;
    return this.names.size < DEFINITIONS_MAX ? undefined : `${DEFINITIONS_MAX} named types`;
  }

  /** Whether the definitions exceed the size limit of a document. */
  get isTooLarge(): boolean {
    return this.nodes > TYPE_NODES_MAX;
  }

  /**
   * Names and defines a type. With `later`, the definition is deferred until `finish`, so that a long chain of types
   * needs no deep stack.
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
   * Completes the deferred definitions. Once the table is too large it skips the rest, which could take minutes to
   * read.
   */
  finish(): void {
    for (let next = this.pending.shift(); next !== undefined; next = this.pending.shift()) {
      if (this.isTooLarge) this.types[next.name] = { type: { kind: "unknown" } };
      else next.fill();
    }
  }

  /**
   * Whether following a type's chain of references ends at a finished definition. True for a type that is not a
   * reference.
   */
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

/** Counts a type's nodes in the same way as the document parser. */
function nodesOf(type: Type): number {
  let count = 0;
  for (const pending = [type]; pending.length > 0; count++) pending.push(...partsOf(pending.pop()!));
  return count;
}
