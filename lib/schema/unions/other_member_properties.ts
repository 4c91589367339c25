import type { Alternative } from "./decision_automaton.ts";
import { typeText } from "../types/mod.ts";

/** Up to here trying each name on an object beats looking up each name that the object has. */
const TRIED_NAMES_MAX = 16;

/** The properties that the members of a union declare. */
export class DeclaredProperties {
  readonly names: ReadonlySet<string>;
  /** Whether a member takes any name. */
  readonly isAny: boolean;

  constructor(members: readonly Alternative[]) {
    const objects = members.filter((member) => member.kind === "object");
    this.names = new Set(objects.flatMap(({ properties }) => Object.keys(properties)));
    this.isAny = objects.some(({ index }) => index !== undefined);
  }

  /** What a member does not declare of them; undefined if it declares them all. */
  foreignTo(member: Alternative): OtherMemberProperties | undefined {
    if (member.kind !== "object" || member.index !== undefined) return undefined;
    const isWhole = !this.isAny && this.names.size === Object.keys(member.properties).length;
    return isWhole ? undefined : new OtherMemberProperties(member, this);
  }
}

/**
 * The properties that other members of a union declare and this one does not. TypeScript lets an object have those of
 * several members. Sent as one of them it would arrive without the rest.
 */
export class OtherMemberProperties {
  /** Undefined if there are too many to try each. */
  private readonly tried: readonly string[] | undefined;

  constructor(
    private readonly member: Extract<Alternative, { kind: "object" }>,
    private readonly declared: DeclaredProperties,
  ) {
    const count = declared.names.size - Object.keys(member.properties).length;
    if (count <= TRIED_NAMES_MAX) this.tried = [...declared.names].filter((name) => this.isForeign(name));
  }

  /** The first of them that an object has; undefined if there is none. */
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

  /** Why an object that has one of them is refused. */
  get problem(): string {
    return `would be lost: the value is sent as ${typeText(this.member)}, and no member of the union has all of its ` +
      "properties. Leave this one out, or declare a member that has them all";
  }
}

/** Methods are not sent, so none is lost. */
function isData(value: unknown): boolean {
  return value !== undefined && typeof value !== "function";
}

/** Whether all that an object has is its own. A class may add getters. */
function isPlain(object: object): boolean {
  const prototype = Object.getPrototypeOf(object);
  return prototype === Object.prototype || prototype === null;
}
