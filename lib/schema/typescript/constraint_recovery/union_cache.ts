import { type Definitions, resolve, type Type } from "../../types/mod.ts";

/**
 * The maximum number of unions created while recovering constraints. Recursive unions of similar types could otherwise
 * produce very many combinations.
 */
const UNIONS_MAX = 10_000;

/** Creates each union of a set of types only once, so that traversing recursive types terminates. */
export class UnionCache {
  private readonly unions = new Map<string, Type>();
  private readonly numbers = new Map<Type, number>();

  constructor(private readonly definitions: Definitions) {}

  /** The union of these types, or the only one; undefined if there are too many unions. */
  of(types: readonly Type[]): Type | undefined {
    const members = [...new Set(types.map((type) => resolve(type, this.definitions)))];
    if (members.length === 1) return types[0];
    const key = members.map((type) => this.numberOf(type)).sort((a, b) => a - b).join();
    const known = this.unions.get(key);
    if (known !== undefined || this.unions.size === UNIONS_MAX) return known;
    const union: Type = { kind: "union", members };
    this.unions.set(key, union);
    return union;
  }

  private numberOf(type: Type): number {
    const number = this.numbers.get(type) ?? this.numbers.size;
    this.numbers.set(type, number);
    return number;
  }
}
