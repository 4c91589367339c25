import { type Definitions, partsOf, resolve, type ResolvedType, type Type } from "../../types/mod.ts";
import { isLiteralsOf, literalsOf, refusedBy, refusesKey } from "./absorbed_union_members.ts";
import {
  canBeConstrained,
  closest,
  type Constraint,
  constraintsOf,
  isEnforced,
  isLike,
  sharedConstraints,
} from "../constraints/constraint_list.ts";
import { BadConstraint } from "../constraints/constraint_values.ts";
import { withCheck } from "../constraints/unfingerprinted_constraints.ts";
import { NAMELESS } from "./mark_constrained_types.ts";
import { UNREADABLE } from "../problem_list.ts";
import { UnionCache } from "./union_cache.ts";
import { type Draft, nameTypeVersions, type Version } from "./name_constrained_versions.ts";
import { tolerating } from "../../../base/mod.ts";

/** A named type, paired with its counterpart from the second type-checking pass, which recovers lost constraints. */
interface Pair extends Version {
  /** Whether a constraint was added to this type, or to a type that it refers to. */
  isNarrowed: boolean;
  users: Pair[];
  /** The method parameter or result through which this type was first reached. */
  place: Place;
}

/** A method and one of its parameters, or its result. */
type Place = readonly [method: string, path: string];

/** A draft schema to which the constraints that the checker had lost were added again. */
export interface Recovered {
  draft: Draft;
  /** For each method, the paths, such as `args[0]`, whose constraints could not be recovered. */
  lost: ReadonlyMap<string, ReadonlySet<string>>;
}

/**
 * Adds to the draft schema `plain` the constraints found only in `marked`, the second pass with marker types. They go
 * into `checks`, so the fingerprints stay the same. The one exception is a literal that the checker had merged away and
 * that the constraints refuse. Nothing is added where the two passes disagree about a type.
 *
 * Inferred result types are left alone, since the author promised nothing about them. `hasResultType` returns whether a
 * method's result type is written.
 */
export function withRecovered(plain: Draft, marked: Draft, hasResultType: (method: string) => boolean): Recovered {
  const recovery = new Recovery(plain.types, marked.types);
  const methods = Object.entries(plain.methods).map(([name, method]) => {
    const other = marked.methods[name];
    if (other === undefined || other.params.length !== method.params.length) return [name, method];
    const params = method.params.map((param, index) => ({
      ...param,
      type: recovery.mergeAt([name, `args[${index}]`], param.type, other.params[index]!.type),
    }));
    const result = hasResultType(name)
      ? recovery.mergeAt([name, "result"], method.result, other.result)
      : method.result;
    return [name, { ...method, params, result }];
  });
  return { draft: recovery.finish(plain, Object.fromEntries(methods)), lost: recovery.lost };
}

class Recovery {
  private readonly pairs = new Map<string, Map<Type, Pair>>();
  private readonly queue: { pair: Pair; other: Type }[] = [];
  private readonly aliases = new Map<string, Version>();
  private readonly joined: UnionCache;
  private current: Pair | undefined;
  private place: Place = ["", ""];
  readonly lost = new Map<string, Set<string>>();

  constructor(private readonly types: Definitions, private readonly otherTypes: Definitions) {
    this.joined = new UnionCache(otherTypes);
  }

  /**
   * Adds constraints to the `type` of a parameter or result. They come from `other`, the same type as the second
   * type-checking pass read it.
   */
  mergeAt(place: Place, type: Type, other: Type): Type {
    this.place = place;
    return this.merge(type, other);
  }

  private merge(type: Type, other: Type): Type {
    if (type.kind === "ref") return this.pairOf(type.name, other).reference;
    if (type.kind === "union") {
      const merged = type.members.map((member) => this.merge(member, other));
      return { ...type, members: merged.flatMap((member) => member.kind === "union" ? member.members : [member]) };
    }
    if (!canBeConstrained(type)) return type;
    const members = this.membersOf(other);
    const partners = closest(members.filter((member) => isLike(type, member)));
    const [partner] = partners;
    if (partner === undefined) {
      if (members.includes(UNREADABLE as ResolvedType)) this.lose();
      return type;
    }
    const inner = this.withParts(type, partners);
    const constraints = partners.map(constraintsOf);
    // Keep only the constraints that all alternatives share. That is exact for `string | Slug`, but loses constraints
    // for `Slug | Uuid`.
    const shared = sharedConstraints(constraints);
    const isKnown = (constraint: Constraint): boolean => isEnforced(type, constraint);
    if (constraints.every((own) => own.length > shared.length && !own.every(isKnown))) this.lose();
    const fitting = shared.filter((constraint) => !refusesKey(type, partners, constraint));
    if (fitting.length < shared.length) this.lose();
    const narrowed = fitting.reduce((before, constraint) => this.narrow(before, constraint), inner);
    const name = partners.length === 1 && narrowed !== type ? this.nameOf(partner, other) : undefined;
    const named = name === undefined || partsOf(type).length > 0 ? narrowed : this.aliasOf(name, narrowed);
    const absorbed = narrowed === type ? [] : refusedBy(narrowed, literalsOf(type, members));
    return absorbed.length === 0 ? named : { kind: "union", members: [named, ...absorbed] };
  }

  /**
   * Returns the name of the reference in `type` that resolves to `member`; undefined if there is no such named
   * reference.
   */
  private nameOf(member: ResolvedType, type: Type): string | undefined {
    const references = type.kind === "union" ? type.members : [type];
    const found = references.find((one) => one.kind === "ref" && resolve(one, this.otherTypes) === member);
    return found && nameOfReference(found);
  }

  /** Returns a reference to an alias, so that users see the name and the description that they wrote. */
  private aliasOf(name: string, type: Type): Type {
    const key = JSON.stringify([name, type]);
    return this.aliases.getOrInsertComputed(key, () => {
      const definition = { ...this.otherTypes[name]!, type };
      return { definition, reference: { kind: "ref", name }, original: name, wanted: name };
    }).reference;
  }

  private lose(): void {
    const [method, path] = this.place;
    this.lost.set(method, (this.lost.get(method) ?? new Set()).add(path));
  }

  private narrow(type: Type, constraint: Constraint): Type {
    const [tag, value] = constraint;
    if (isEnforced(type, constraint)) return type;
    return tolerating(BadConstraint, () => {
      const narrowed = tag === "propertyNames"
        ? { ...type, checks: { ...(type as { checks?: object }).checks, propertyNames: value } } as Type
        : withCheck(type, tag, String(value));
      if (this.current !== undefined) this.current.isNarrowed = true;
      return narrowed;
    }) ?? type;
  }

  /**
   * Merges recovered constraints into each nested type of `type`. They come from the same position in `partners`, the
   * matching types of the second pass.
   */
  private withParts(type: Type, partners: readonly ResolvedType[]): Type {
    switch (type.kind) {
      case "array":
      case "set": {
        const same = partners as (typeof type)[];
        return { ...type, items: this.mergePart(type.items, same.map(({ items }) => items)) };
      }
      case "map": {
        const same = partners as (typeof type)[];
        const key = this.mergePart(type.key, same.map((other) => other.key));
        return { ...type, key, value: this.mergePart(type.value, same.map(({ value }) => value)) };
      }
      case "tuple": {
        const same = partners as (typeof type)[];
        const items = type.items.map((item, index) => ({
          ...item,
          type: this.mergePart(item.type, same.map(({ items }) => items[index]!.type)),
        }));
        return { ...type, items, ...(type.rest && { rest: this.mergePart(type.rest, same.map(({ rest }) => rest)) }) };
      }
      case "object": {
        const same = partners as (typeof type)[];
        const properties = Object.entries(type.properties).map(([name, property]) => [
          name,
          { ...property, type: this.mergePart(property.type, same.map((other) => other.properties[name]!.type)) },
        ]);
        return {
          ...type,
          properties: Object.fromEntries(properties),
          ...(type.index && { index: this.mergePart(type.index, same.map(({ index }) => index)) }),
        };
      }
      default:
        return type;
    }
  }

  private mergePart(type: Type, others: readonly (Type | undefined)[]): Type {
    if (others.includes(undefined)) return type;
    // Ignore counterparts that have only literals here. In `Page<Digits> | Page<"none">`, the literal belongs to the
    // second member alone.
    const alike = (others as readonly Type[]).filter((other) => !isLiteralsOf(type, this.membersOf(other)));
    if (alike.length === 0) return type;
    const other = this.joined.of(alike);
    if (other === undefined) this.lose();
    return other === undefined ? type : this.merge(type, other);
  }

  private pairOf(name: string, other: Type): Pair {
    const resolved = resolve(other, this.otherTypes);
    const known = this.pairs.get(name) ?? new Map<Type, Pair>();
    this.pairs.set(name, known);
    let pair = known.get(resolved);
    if (pair === undefined) {
      const wanted = nameOfReference(other) ?? name;
      const reference = { kind: "ref", name } as const;
      pair = {
        definition: this.types[name]!,
        reference,
        original: name,
        wanted,
        isNarrowed: false,
        users: [],
        place: this.place,
      };
      known.set(resolved, pair);
      // Queue the merge instead of recursing, so that a long chain of types needs no deep stack.
      this.queue.push({ pair, other: resolved });
    }
    if (this.current !== undefined) pair.users.push(this.current);
    return pair;
  }

  /** The members of a union, those of unions inside it included; any other type is its only member. */
  private membersOf(type: Type, seen = new Set<Type>()): ResolvedType[] {
    const resolved = resolve(type, this.otherTypes);
    if (seen.has(resolved)) return [];
    seen.add(resolved);
    return resolved.kind === "union" ? resolved.members.flatMap((member) => this.membersOf(member, seen)) : [resolved];
  }

  finish(plain: Draft, methods: Draft["methods"]): Draft {
    for (const { pair, other } of this.queue) {
      this.current = pair;
      this.place = pair.place;
      pair.definition = { ...pair.definition, type: this.merge(pair.definition.type, other) };
    }
    const narrowed = this.queue.map(({ pair }) => pair).filter((pair) => pair.isNarrowed);
    const all = new Set(narrowed);
    for (const pair of all) for (const user of pair.users) all.add(user);
    return { methods, types: nameTypeVersions(plain, methods, [...all, ...this.aliases.values()]) };
  }
}

/**
 * Returns the name of the type that a reference points to; undefined if that type is anonymous, or if `type` is no
 * reference.
 */
function nameOfReference(type: Type): string | undefined {
  return type.kind === "ref" && !type.name.startsWith(NAMELESS) ? type.name : undefined;
}
