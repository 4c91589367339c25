import { type Admission, admissionAt, admissionOf, areDisjoint, asWritten, NOTHING_THERE } from "./allowed_values.ts";
import type { Alternative } from "./other_member_properties.ts";
import {
  admits,
  type Definitions,
  itemTypeOf,
  omitLabels,
  partsOf,
  type Property,
  propertyName,
  resolve,
  type ResolvedType,
  type TupleElement,
  type Type,
  type TypeOf,
  unionMembers,
} from "../types/mod.ts";

/**
 * The cost of comparing two different types, in units of a schema's work budget for unions. Visiting one union member
 * costs 1.
 */
const COMPARISON_STEPS = 8;

/**
 * Finds values that change when decoded as another type: plain MessagePack encodes a Set like an array, and a decoder
 * skips undeclared properties. Two union members that accept the same bytes must not have such a value.
 */
export class AmbiguousEncodings {
  /** The pairs of types already visited. A pair that recurs in recursive types is assumed not to differ. */
  private readonly met = new Map<Type, Set<Type>>();
  private readonly texts = new Map<Type, string>();

  constructor(private readonly definitions: Definitions, private readonly charge: (steps: number) => void) {}

  /**
   * Returns an example value of `type`, in TypeScript syntax, that decodes as `reader` but to a different value.
   * Returns undefined if there is none.
   */
  find(reader: Type, type: Type): string | undefined {
    const to = resolve(reader, this.definitions);
    const from = resolve(type, this.definitions);
    if (to === from) return undefined;
    let met = this.met.get(to);
    if (met === undefined) this.met.set(to, met = new Set());
    if (met.has(from)) return undefined;
    met.add(from);
    return this.findMember(to, from, false);
  }

  /**
   * Like `find`, for two members of one union. The union's tests already rule out a member that lacks one of the
   * value's declared properties, or does not allow that property's value.
   */
  findAmong(reader: Alternative, member: Alternative): string | undefined {
    const example = this.containers(reader, member, true);
    // Clear the visited type pairs. They were assumed to decode alike, which the example disproves.
    if (example !== undefined) this.met.clear();
    return example;
  }

  /**
   * Compares the members of two types, as `find` does.
   *
   * @param isTested Whether the union's decoder distinguishes numbers from bigints here. Other languages encode both
   * alike.
   */
  private findMember(reader: Type, type: Type, isTested: boolean): string | undefined {
    if (this.isSame(reader, type)) return undefined;
    const readers = unionMembers(reader, this.definitions);
    const members = unionMembers(type, this.definitions);
    this.charge(COMPARISON_STEPS + readers.length * members.length);
    for (const member of members) {
      const alike = readers.filter((candidate) => this.looksLike(candidate, member));
      const isTold = isTested ||
        alike.some((candidate) => candidate.kind !== "literal" && candidate.kind !== "bigintLiteral");
      const candidates = isTold ? alike : readers.filter((candidate) => this.isWrittenLike(candidate, member));
      if (candidates.some((candidate) => this.isSame(candidate, member))) continue;
      for (const candidate of candidates) {
        if (!isTested && candidate.kind === "undefined" && member.kind === "null") return "null";
        const example = this.between(candidate, member);
        if (example !== undefined) return example;
      }
    }
    return undefined;
  }

  /** Whether two types are structurally identical. */
  private isSame(one: Type, other: Type): boolean {
    return one === other || this.textOf(one) === this.textOf(other);
  }

  /** Returns a type as JSON, cached because it may be compared with many others. */
  private textOf(type: Type): string {
    let text = this.texts.get(type);
    if (text === undefined) this.texts.set(type, text = JSON.stringify(type, sortedKeys));
    return text;
  }

  private looksLike(reader: ResolvedType, member: ResolvedType): boolean {
    return !areDisjoint(this.admission(reader), this.admission(member));
  }

  private isWrittenLike(reader: ResolvedType, member: ResolvedType): boolean {
    return !areDisjoint(asWritten(this.admission(reader)), asWritten(this.admission(member)));
  }

  private admission(type: Type): Admission {
    return admissionOf(type, this.definitions, true);
  }

  private between(reader: ResolvedType, member: ResolvedType): string | undefined {
    if (member.kind === "unknown") return this.fromUnknown(reader);
    switch (reader.kind) {
      case "unknown":
        return this.plain(member);
      case "number":
        if (isBigint(member)) return "5n";
        return reader.format === "f32" && !isSingle(member) ? "0.1" : undefined;
      case "integer":
        return isBigint(member) ? "5n" : undefined;
      case "bigint":
      case "bigintLiteral":
        return isBigint(member) ? undefined : "5";
      case "array":
      case "set":
      case "tuple":
      case "map":
      case "object":
        return this.containers(reader, member as Alternative, false);
      default:
        return undefined;
    }
  }

  private containers(reader: Alternative, member: Alternative, isTested: boolean): string | undefined {
    // For members of one union, the caller has already found that no property or index distinguishes them.
    if (!isTested && this.areApart(reader, member)) return undefined;
    if (reader.kind === "map" || member.kind === "map") return this.maps(reader, member);
    if (reader.kind === "object" && member.kind === "object") return this.objects(reader, member, isTested);
    if ((reader.kind === "set") !== (member.kind === "set")) {
      if (member.kind === "set") return "new Set()";
      return member.kind === "tuple" && member.items.length > 0 ? "[...]" : "[]";
    }
    const lists = [reader, member] as TypeOf<"array" | "set" | "tuple">[];
    const count = Math.max(...lists.map((list) => list.kind === "tuple" ? list.items.length : 0));
    this.charge(count);
    for (let index = 0; index <= count; index++) {
      const [expected, found] = lists.map((list) => itemTypeOf(list, index));
      const isFirst = isTested && index === 0;
      // If the two list types allow disjoint first elements, only the empty list matches both, so there is no ambiguous
      // value.
      if (isFirst && expected && found && areDisjoint(this.admission(expected), this.admission(found))) {
        return undefined;
      }
      const example = expected && found &&
        (!isTested && this.losesNull(itemAt(reader, index), found) ? "null" : this.find(expected, found));
      if (example !== undefined) return `[${index > 0 ? "..., " : ""}${example}]`;
    }
    return undefined;
  }

  /** Whether the two types allow disjoint values at some property or index. */
  private areApart(reader: Alternative, member: Alternative): boolean {
    const places = placesOf(reader, member);
    this.charge(places.length);
    return places.some((at) => {
      const expected = admissionAt(reader, at, this.definitions) ??
        (reader.kind === "tuple" ? NOTHING_THERE : undefined);
      const found = admissionAt(member, at, this.definitions) ?? NOTHING_THERE;
      return expected !== undefined && areDisjoint(asWritten(expected), asWritten(found));
    });
  }

  /** Whether a null of `type` would be decoded as absent, which happens if `reader` is optional and not nullable. */
  private losesNull(reader: Property | TupleElement | undefined, type: Type): boolean {
    return reader?.optional === true && !this.isNullable(reader.type) && this.isNullable(type);
  }

  private isNullable(type: Type): boolean {
    return resolve(type, this.definitions).kind === "unknown" || admits(type, "null", this.definitions);
  }

  private maps(reader: Alternative, member: Alternative): string | undefined {
    if (reader.kind !== "map") return "new Map()";
    if (member.kind !== "map") return "{}";
    const example = this.find(reader.key, member.key) ?? this.find(reader.value, member.value);
    return example === undefined ? undefined : `new Map([[${example}, ...]])`;
  }

  private objects(reader: TypeOf<"object">, member: TypeOf<"object">, isTested: boolean): string | undefined {
    for (const [name, { type }] of Object.entries(member.properties)) {
      const declared = Object.hasOwn(reader.properties, name) ? reader.properties[name] : undefined;
      const example = this.inProperty(declared, declared?.type ?? reader.index, type, isTested);
      if (example !== undefined) return `{ ${propertyName(name)}: ${example} }`;
    }
    if (member.index === undefined) return undefined;
    const example = reader.index === undefined ? "..." : this.find(reader.index, member.index);
    return example === undefined ? undefined : `{ anything: ${example} }`;
  }

  private inProperty(
    declared: Property | undefined,
    expected: Type | undefined,
    found: Type,
    isTested: boolean,
  ): string | undefined {
    if (isTested) return expected && this.findMember(expected, found, true);
    if (expected === undefined) return "...";
    return this.losesNull(declared, found) ? "null" : this.find(expected, found);
  }

  /** Returns an example value of a type that changes when decoded without a schema. */
  private plain(type: Type, seen = new Set<Type>()): string | undefined {
    const resolved = resolve(type, this.definitions);
    if (seen.has(resolved)) return undefined;
    seen.add(resolved);
    this.charge(1);
    if (resolved.kind === "set") return "new Set()";
    if (resolved.kind === "map") return "new Map()";
    if (isBigint(resolved)) return "5n";
    for (const part of partsOf(resolved)) {
      const example = this.plain(part, seen);
      if (example !== undefined) return example;
    }
    return undefined;
  }

  /** Returns an example of an untyped value that `reader` would accept but change. */
  private fromUnknown(reader: ResolvedType): string | undefined {
    switch (reader.kind) {
      case "set":
      case "tuple":
        return "[]";
      case "map":
        return "{}";
      case "array":
        return this.find(reader.items, UNKNOWN);
      case "object":
        return reader.index === undefined || Object.keys(reader.properties).length > 0
          ? "{ anything: ... }"
          : this.find(reader.index, UNKNOWN);
      default:
        return undefined;
    }
  }
}

function sortedKeys(name: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return omitLabels(name, value);
  return Object.fromEntries(Object.entries(value).sort(([one], [other]) => one < other ? -1 : 1));
}

const UNKNOWN: Type = { kind: "unknown" };

function isBigint({ kind }: ResolvedType): boolean {
  return kind === "bigint" || kind === "bigintLiteral";
}

/** Whether all values of a type are numbers of single precision. */
function isSingle(type: ResolvedType): boolean {
  if (type.kind === "literal") return Math.fround(type.value as number) === type.value;
  return type.kind === "number" ? type.format === "f32" : type.kind === "integer" && !type.format.endsWith("32");
}

/** Returns the property names and element indexes at which the members can be compared. */
export function placesOf(...members: readonly Alternative[]): (string | number)[] {
  const names = new Set<string>();
  let count = 0;
  for (const member of members) {
    if (member.kind === "object") { for (const name of Object.keys(member.properties)) names.add(name); }
    else if (member.kind !== "map") count = Math.max(count, member.kind === "tuple" ? member.items.length + 1 : 1);
  }
  return [...names, ...Array.from({ length: Math.min(count, ELEMENTS_TESTED_MAX) }, (_, index) => index)];
}

/** The maximum number of leading list elements that are inspected to tell a union's members apart. */
const ELEMENTS_TESTED_MAX = 8;

function itemAt(list: Alternative, index: number): TupleElement | undefined {
  return list.kind === "tuple" ? list.items[index] : undefined;
}
