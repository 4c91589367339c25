import { type TypeOf, typeText } from "../types/mod.ts";

/** Up to this many names, probing the object for each is faster than looking up each of the object's keys. */
const TRIED_NAMES_MAX = 16;

/**
 * A union member that is encoded as an array or a map, so that its first byte may not distinguish it from other
 * members.
 */
export type Alternative = TypeOf<"array" | "set" | "tuple" | "map" | "object">;

/** The properties that the members of a union declare. */
export class DeclaredProperties {
  readonly names: ReadonlySet<string>;
  /** Whether some member has an index signature, and so accepts any property name. */
  readonly isAny: boolean;

  constructor(members: readonly Alternative[]) {
    const objects = members.filter((member) => member.kind === "object");
    this.names = new Set(objects.flatMap(({ properties }) => Object.keys(properties)));
    this.isAny = objects.some(({ index }) => index !== undefined);
  }

  /** Returns the properties that only other members declare, or undefined if `member` declares them all. */
  foreignTo(member: Alternative): OtherMemberProperties | undefined {
    if (member.kind !== "object" || member.index !== undefined) return undefined;
    const isWhole = !this.isAny && this.names.size === Object.keys(member.properties).length;
    return isWhole ? undefined : new OtherMemberProperties(member, this);
  }
}

/**
 * The properties that other members of a union declare and this member does not. TypeScript lets an object have the
 * properties of several members, but encoding it as one member would drop the rest.
 */
export class OtherMemberProperties {
  /** The names to probe an object for. Undefined if there are too many. */
  private readonly tried: readonly string[] | undefined;

  constructor(
    private readonly member: Extract<Alternative, { kind: "object" }>,
    private readonly declared: DeclaredProperties,
  ) {
    const count = declared.names.size - Object.keys(member.properties).length;
    if (count <= TRIED_NAMES_MAX) this.tried = [...declared.names].filter((name) => this.isForeign(name));
  }

  /** Returns the first of these properties that an object has, or undefined. */
  findIn(object: object): string | undefined {
    const { declared, tried } = this;
    const values = object as { readonly [name: string]: unknown };
    const found = tried !== undefined
      ? tried.find((name) => isData(values[name]))
      : (isPlain(object) ? Object.getOwnPropertyNames(object) : [...declared.names])
        .find((name) => declared.names.has(name) && this.isForeign(name) && isData(values[name]));
    if (found !== undefined || !declared.isAny) return found;
    return Object.keys(object).find((name) => this.isForeign(name) && isData(values[name]));
  }

  private isForeign(name: string): boolean {
    return !Object.hasOwn(this.member.properties, name);
  }

  /** The error message for an object that has one of these properties. */
  get problem(): string {
    return `would be lost: the value is sent as ${typeText(this.member)}, and no member of the union has all of its ` +
      "properties. Leave this one out, or declare a member that has them all";
  }
}

/** Whether a property value is data. Functions are never sent, so they do not count as lost. */
function isData(value: unknown): boolean {
  return value !== undefined && typeof value !== "function";
}

/** Whether an object is plain. A class instance may also inherit getters. */
function isPlain(object: object): boolean {
  const prototype = Object.getPrototypeOf(object);
  return prototype === Object.prototype || prototype === null;
}
