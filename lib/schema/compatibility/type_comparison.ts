import { CellError } from "../../base/mod.ts";
import { compilePattern, type Pattern } from "../regex/mod.ts";
import { type Alternative, type Decision, type ScalarCategory, type UnionPlan, unionPlan } from "../unions/mod.ts";
import {
  admits,
  type Definitions,
  resolve,
  type ResolvedType,
  type Type,
  type TypeOf,
  typeText,
  unionMembers,
} from "../types/mod.ts";
import type { Direction } from "./change_messages.ts";
import { checkDifference } from "./compare_constraints.ts";
import { isExact, isSame, isWithin, numericType, type Range, rangeOf, showRange } from "./numeric_range.ts";
import { matchingMembers } from "./matching_members.ts";
import { movedNames } from "./moved_names.ts";
import { coverage, isSent, literalMembers } from "./union_coverage.ts";

/** One difference between two versions of a service. */
export interface Change {
  /** The path of the difference, such as `greet.args[0].age`. */
  path: string;
  /** Whether callers of the old version can go on calling the new one. */
  compatible: boolean;
  /** The difference, and why it does or does not matter. */
  message: string;
}

/** The type definitions of the sender and the receiver, and the direction of the data. */
export interface Sides {
  sender: Definitions;
  receiver: Definitions;
  direction: Direction;
}

/** The elements of a tuple or an argument list. */
export interface ElementList {
  items: readonly { label?: string; type: Type; optional?: true }[];
  rest?: Type;
  restLabel?: string;
}

/** The maximum number of type pairs in one comparison. Two cycles of types can produce the product of their lengths. */
const PAIRS_MAX = 100_000;
/** The maximum number of union members that one comparison visits. */
const MEMBERS_MAX = 16_000_000;
/** The cost, against the work budget `MEMBERS_MAX`, of matching one character of a string literal with a pattern. */
const PATTERN_CHARACTER_COST = 16;
/** The maximum number of changes that one comparison lists. */
const CHANGES_MAX = 1000;
/**
 * The cost, against the work budget `MEMBERS_MAX`, of comparing two types while trying out a union member. It is high
 * because the same pair may be compared again.
 */
const TRIED_PAIR_COST = 256;
/** The maximum number of union members that a message names. */
const SHOWN_MEMBERS_MAX = 5;

/** Two types to compare, each as written (for messages) and as resolved. */
interface Pair extends Sides {
  sent: Type;
  from: ResolvedType;
  expected: Type;
  to: ResolvedType;
  path: string;
}

/**
 * Finds where values of one type are not assignable to another. Assignable means that the receiver's decoder reads the
 * same value that the sender's encoder wrote.
 *
 * Types are graphs with cycles, so the check is coinductive: a pair that is being compared is assumed to fit when it
 * occurs again (Amadio and Cardelli 1993). A union's plan usually selects the one member that can accept a value. So
 * each pair is compared once, and its differences are reported at its first occurrence, which is nearest to the method.
 * Only if several members could accept a value is each tried, in a nested comparison.
 */
export class Comparison {
  private readonly changes: Change[] = [];
  private readonly met = new Map<Direction, Map<Type, Set<Type>>>();
  private readonly queue: Pair[] = [];
  private readonly patterns = new Map<string, Pattern>();
  private readonly budget: { membersLeft: number };

  /**
   * @param outer The enclosing comparison, if this one only tests whether one union member fits. The type pairs that
   * `outer` has visited are assumed to fit.
   */
  constructor(private readonly outer?: Comparison) {
    this.budget = outer?.budget ?? { membersLeft: MEMBERS_MAX };
  }

  report(path: string, compatible: boolean, message: string): void {
    if (this.changes.length < CHANGES_MAX || (!compatible && this.changes.every((change) => change.compatible))) {
      this.changes.push({ path, compatible, message });
    }
  }

  /** Compares all queued pairs and returns the changes. It uses a queue, so deep types need no stack. */
  finish(): Change[] {
    for (let index = 0; index < this.queue.length; index++) this.comparePair(this.queue[index]!);
    return this.changes;
  }

  /** Queues two types for comparison. */
  compare(sent: Type, expected: Type, path: string, sides: Sides): void {
    const { sender, receiver, direction } = sides;
    const from = resolve(sent, sender);
    const to = resolve(expected, receiver);
    if (this.hasMet(from, to, direction)) return;
    this.meet(from, to, direction);
    if (this.queue.length === PAIRS_MAX) throw tooMany();
    this.queue.push({ sent, from, expected, to, path, sender, receiver, direction });
  }

  private hasMet(from: Type, to: Type, direction: Direction): boolean {
    return this.met.get(direction)?.get(from)?.has(to) || this.outer?.hasMet(from, to, direction) || false;
  }

  private meet(from: Type, to: Type, direction: Direction): void {
    const metFrom = getOrAdd(this.met, direction, () => new Map<Type, Set<Type>>());
    getOrAdd(metFrom, from, () => new Set<Type>()).add(to);
  }

  /** Compares a member with the first candidate that accepts all its values. Returns that candidate, or undefined. */
  private compareWithFirst<Member extends ResolvedType>(
    from: ResolvedType,
    candidates: readonly Member[],
    pair: Pair,
  ): Member | undefined {
    return candidates.find((to) => {
      const attempt = new Comparison(this);
      attempt.compare(from, to, pair.path, pair);
      if (!attempt.isCompatible()) return false;
      for (const { path, compatible, message } of attempt.changes) this.report(path, compatible, message);
      for (const [direction, types] of attempt.met) {
        for (const [sent, expected] of types) for (const type of expected) this.meet(sent, type, direction);
      }
      return true;
    });
  }

  private isCompatible(): boolean {
    for (let index = 0; index < this.queue.length; index++) {
      this.charge(TRIED_PAIR_COST);
      this.comparePair(this.queue[index]!);
      if (this.changes.some((change) => !change.compatible)) return false;
    }
    return true;
  }

  private charge(members: number): void {
    this.budget.membersLeft -= members;
    if (this.budget.membersLeft < 0) throw tooMany();
  }

  private comparePair(pair: Pair): void {
    const { from, to } = pair;
    if (to.kind === "unknown") {
      if (from.kind !== "unknown") this.fits(pair);
    } else if (from.kind === "union" || to.kind === "union") this.compareUnions(pair);
    else this.compareTypes(pair);
  }

  private differs(pair: Pair): void {
    this.report(pair.path, false, pair.direction.differs(sentText(pair), expectedText(pair)));
  }

  private fits(pair: Pair): void {
    this.report(pair.path, true, pair.direction.fits(sentText(pair), expectedText(pair)));
  }

  private compareUnions(pair: Pair): void {
    const { path, direction } = pair;
    const plan = unionPlan(pair.to, pair.receiver);
    const sent = unionMembers(pair.from, pair.sender);
    const known = new Set<unknown>([...plan.strings, ...plan.numbers, ...plan.bigints.map(BigInt)]);
    const objects = plan.objects?.members.length ?? 0;
    this.charge(sent.length + known.size + objects * (objects + sent.filter(({ kind }) => kind === "object").length));
    const taking = new Set<ResolvedType>();
    const refused = sent.filter((member) => !this.compareMember(member, plan, known, pair, taking));
    if (refused.length > 0) {
      this.report(path, false, direction.exceeds(membersText(refused, pair.sender), expectedText(pair)));
    }
    const isCovered = coverage(sent);
    const alternatives = new Set<ResolvedType>([...plan.lists?.members ?? [], ...plan.maps?.members ?? []]);
    const further = unionMembers(pair.to, pair.receiver).filter((member) =>
      alternatives.has(member)
        ? !taking.has(member)
        : member.kind === "object" && plan.objects !== undefined
        ? !isSent(plan.objects, member, sent, pair.sender)
        : !isCovered(member)
    );
    if (further.length > 0) this.report(path, true, direction.further(membersText(further, pair.receiver)));
  }

  /**
   * Compares the sender's type `from` with the member of the receiver's union that accepts its values. Returns false if
   * there is none. `known` holds the union's literals. Members that the first encoded byte cannot tell apart are added
   * to `taking` if they accept some of the values.
   */
  private compareMember(
    from: ResolvedType,
    plan: UnionPlan,
    known: ReadonlySet<unknown>,
    pair: Pair,
    taking: Set<ResolvedType>,
  ): boolean {
    const compareScalar = (category: ScalarCategory): boolean => {
      const candidates = plan.scalars[category];
      if (candidates === undefined) return this.compareWith(from, plan[category], pair);
      return this.compareWithFirst(from, candidates, pair) !== undefined;
    };
    switch (from.kind) {
      case "null":
        return plan.admitsNull;
      case "undefined":
        return plan.admitsUndefined;
      case "boolean":
        return plan.booleans.length === 2;
      case "date":
        return plan.date !== undefined;
      case "literal":
        if (typeof from.value === "boolean") return plan.booleans.includes(from.value);
        if (typeof from.value === "number") {
          return known.has(from.value) || compareScalar("number");
        }
        return known.has(from.value) || compareScalar("string");
      case "bigintLiteral":
        return known.has(BigInt(from.value)) || compareScalar("bigint");
      case "number":
      case "integer":
        return compareScalar("number");
      case "bigint":
      case "string":
      case "bytes":
        return compareScalar(from.kind);
      case "array":
      case "set":
      case "tuple":
        if (plan.lists !== undefined) return this.compareWithAlternatives(from, plan.lists, pair, taking);
        return this.compareWith(from, plan.list, pair);
      case "map":
      case "object":
        if (plan.maps !== undefined) return this.compareWithAlternatives(from, plan.maps, pair, taking);
        if (from.kind === "object" && plan.objects !== undefined) {
          return this.compareWithObjects(from, plan.objects, pair);
        }
        return this.compareWith(from, plan.map, pair);
      default:
        return false;
    }
  }

  private compareWith(from: ResolvedType, to: ResolvedType | undefined, pair: Pair): boolean {
    if (to === undefined) return false;
    if (from.kind === "literal" || from.kind === "bigintLiteral") return this.isLiteralOf(from, to);
    this.compare(from, to, pair.path, pair);
    return true;
  }

  private compareWithAlternatives(
    from: Alternative,
    decision: Decision,
    pair: Pair,
    taking: Set<ResolvedType>,
  ): boolean {
    const matching = matchingMembers(from, decision, pair.sender, pair.receiver);
    this.charge(decision.members.length * (decision.tests.length + 1));
    const [only] = matching;
    if (matching.length !== 1) {
      const first = this.compareWithFirst(from, matching, pair);
      if (first !== undefined) taking.add(first);
      return first !== undefined;
    }
    taking.add(only!);
    return this.compareWith(from, only, pair);
  }

  /**
   * Compares a sent object type with the receiver's discriminated union. The receiver picks a member by the
   * discriminating property, so the sender's type must have literal values there.
   */
  private compareWithObjects(from: TypeOf<"object">, objects: NonNullable<UnionPlan["objects"]>, pair: Pair): boolean {
    const { property: name, members } = objects;
    const property = Object.hasOwn(from.properties, name) ? from.properties[name] : undefined;
    if (property === undefined || property.optional) return false;
    const literals = literalMembers(property.type, pair.sender);
    const taking = literals.map((literal) =>
      members.find(({ values }) => literal.kind === "literal" && values.includes(literal.value))
    );
    if (taking.includes(undefined)) {
      const refused = literals.filter((_, index) => taking[index] === undefined);
      const known = members.flatMap(({ values }) => values).map((value): ResolvedType => ({ kind: "literal", value }));
      const message = pair.direction.exceeds(membersText(refused, pair.sender), membersText(known, pair.receiver));
      this.report(`${pair.path}.${name}`, false, message);
    }
    for (const member of new Set(taking)) {
      if (member !== undefined) this.compareObjects(from, member.type, pair, name);
    }
    return true;
  }

  private compareTypes(pair: Pair): void {
    const { from, to, path } = pair;
    const checks = checkDifference(from, to);
    if (checks !== undefined) {
      this.report(path, true, pair.direction.checks(checks.sent.join(", "), checks.expected.join(", ")));
    }
    const numericTo = numericType(to);
    if (numericTo !== undefined) {
      const numericFrom = numericType(from);
      if (numericFrom === undefined || !isExact(numericFrom, numericTo)) this.differs(pair);
      else if (!isSame(numericFrom, numericTo)) this.compareRanges(numericFrom, numericTo, "", pair);
      else if (numericFrom.format !== numericTo.format) this.fits(pair);
    } else if (to.kind === "string" && from.kind === "string") this.compareTexts(from, to, pair);
    else if (from.kind === "literal" && (to.kind === "string" || to.kind === "boolean")) {
      if (this.isLiteralOf(from, to)) this.fits(pair);
      else this.differs(pair);
    } else if (to.kind === "literal") {
      if (from.kind !== "literal" || from.value !== to.value) this.differs(pair);
    } else if (to.kind === "array" && from.kind === "tuple") this.compareTupleWithArray(from, to, pair);
    else if (to.kind === "bytes" && from.kind === "bytes") {
      this.compareCounts(rangeOf(from.minLength, from.maxLength), rangeOf(to.minLength, to.maxLength), "bytes", pair);
    } else if ((to.kind === "array" && from.kind === "array") || (to.kind === "set" && from.kind === "set")) {
      this.compareCounts(rangeOf(from.minItems, from.maxItems), rangeOf(to.minItems, to.maxItems), "items", pair);
      this.compare(from.items, to.items, `${path}[]`, pair);
    } else if (to.kind === "map" && from.kind === "map") {
      this.compareCounts(rangeOf(from.minItems, from.maxItems), rangeOf(to.minItems, to.maxItems), "entries", pair);
      this.compare(from.key, to.key, `${path}.keys()`, pair);
      this.compare(from.value, to.value, `${path}.values()`, pair);
    } else if (to.kind === "tuple" && from.kind === "tuple") this.compareLists(from, to, path, pair, "element");
    else if (to.kind === "object" && from.kind === "object") this.compareObjects(from, to, pair);
    else if (to.kind !== from.kind) this.differs(pair);
  }

  /** Whether a literal is a value of a type without parts. */
  private isLiteralOf(literal: TypeOf<"literal" | "bigintLiteral">, type: ResolvedType): boolean {
    if (literal.kind === type.kind) return literal.value === type.value;
    const numericTo = numericType(type);
    const numericFrom = numericType(literal);
    if (numericFrom !== undefined) {
      return numericTo !== undefined && isExact(numericFrom, numericTo) && isWithin(numericFrom, numericTo);
    }
    const { value } = literal;
    if (typeof value === "boolean") return type.kind === "boolean";
    if (typeof value !== "string" || type.kind !== "string") return false;
    return isWithin({ least: value.length, greatest: value.length }, rangeOf(type.minLength, type.maxLength)) &&
      (type.pattern === undefined || this.matches(type.pattern, value));
  }

  private matches(source: string, text: string): boolean {
    this.charge(PATTERN_CHARACTER_COST * text.length);
    return getOrAdd(this.patterns, source, () => compilePattern(source)).test(text);
  }

  private compareRanges(sent: Range, expected: Range, unit: string, pair: Pair): void {
    const sentRange = showRange(sent, unit);
    const expectedRange = showRange(expected, unit);
    if (isWithin(sent, expected)) this.report(pair.path, true, pair.direction.fits(sentRange, expectedRange));
    else this.report(pair.path, false, pair.direction.exceeds(sentRange, expectedRange));
  }

  private compareCounts(sent: Range, expected: Range, unit: string, pair: Pair): void {
    if (!isSame(sent, expected)) this.compareRanges(sent, expected, unit, pair);
  }

  private compareTexts(from: TypeOf<"string">, to: TypeOf<"string">, pair: Pair): void {
    const sent = rangeOf(from.minLength, from.maxLength);
    this.compareCounts(sent, rangeOf(to.minLength, to.maxLength), "characters", pair);
    if (from.pattern === to.pattern) return;
    const show = (pattern: string | undefined): string =>
      pattern === undefined ? "any string" : `strings that match /${pattern}/`;
    if (to.pattern === undefined) {
      this.report(pair.path, true, pair.direction.fits(show(from.pattern), show(undefined)));
    } else this.report(pair.path, false, pair.direction.exceeds(show(from.pattern), show(to.pattern)));
  }

  private compareTupleWithArray(from: TypeOf<"tuple">, to: TypeOf<"array">, pair: Pair): void {
    const required = from.items.filter((item) => !item.optional).length;
    const sent = rangeOf(required, from.rest === undefined ? from.items.length : undefined);
    const expected = rangeOf(to.minItems, to.maxItems);
    if (isWithin(sent, expected)) this.fits(pair);
    else this.compareRanges(sent, expected, "items", pair);
    from.items.forEach((_, index) => this.compare(sentElement(from, index), to.items, `${pair.path}[${index}]`, pair));
    if (from.rest !== undefined) this.compare(from.rest, to.items, `${pair.path}[]`, pair);
  }

  /** Compares a type with a slot that may be optional, where undefined counts as absent. */
  private compareOptional(sent: Type, expected: { type: Type; optional?: true }, path: string, sides: Sides): void {
    const present = expected.optional ? withoutUndefined(sent, sides.sender) : sent;
    if (present !== undefined) this.compare(present, expected.type, path, sides);
  }

  /** Compares two lists position by position. */
  compareLists(from: ElementList, to: ElementList, path: string, sides: Sides, unit: "element" | "argument"): void {
    const { direction } = sides;
    const what = `an ${unit}`;
    for (const moved of movedNames(labelsOf(from), labelsOf(to))) {
      const message = direction.moved(moved.name, `${unit} ${moved.from + 1}`, `${unit} ${moved.to + 1}`);
      this.report(`${path}[${moved.from}]`, false, message);
    }
    const count = Math.max(from.items.length, to.items.length);
    for (let index = 0; index < count; index++) {
      const at = `${path}[${index}]`;
      const expected = to.items[index] ??
        (to.rest === undefined ? undefined : { type: to.rest, optional: true as const });
      const sent = from.items[index] ??
        (from.rest === undefined ? undefined : { type: from.rest, optional: true as const });
      if (expected === undefined) this.report(at, false, direction.unknown(what));
      else if (sent === undefined) {
        if (expected.optional) this.report(at, true, direction.absent(unit));
        else this.report(at, false, direction.missing(what, false));
      } else {
        if (sent.optional && !expected.optional) this.report(at, false, direction.missing(what, true));
        else if (!sent.optional && expected.optional) this.report(at, true, direction.relaxed(what));
        if (index < to.items.length) this.compareOptional(sent.type, expected, at, sides);
        else this.compare(sentElement(from, index), expected.type, at, sides);
      }
    }
    if (from.rest !== undefined && to.rest !== undefined) this.compare(from.rest, to.rest, `${path}[${count}]`, sides);
    else if (from.rest !== undefined) this.report(`${path}[${count}]`, false, direction.unknown(`further ${unit}s`));
    else if (to.rest !== undefined) this.report(`${path}[${count}]`, true, direction.further(`further ${unit}s`));
  }

  private compareObjects(from: TypeOf<"object">, to: TypeOf<"object">, pair: Pair, discriminator?: string): void {
    const { direction, path } = pair;
    const names = new Set([...Object.keys(to.properties), ...Object.keys(from.properties)]);
    if (discriminator !== undefined) names.delete(discriminator);
    for (const name of names) {
      const at = `${path}.${name}`;
      const sent = propertyOf(from, name);
      const expected = propertyOf(to, name);
      if (expected === undefined) {
        this.report(at, direction.overlooksProperties, direction.unknown("a property"));
        continue;
      }
      if (sent === undefined) {
        if (expected.optional) this.report(at, true, direction.absent("property"));
        else this.report(at, false, direction.missing("a property", false));
        continue;
      }
      if (sent.optional && !expected.optional) this.report(at, false, direction.missing("a property", true));
      else if (!sent.optional && expected.optional) this.report(at, true, direction.relaxed("a property"));
      this.compareOptional(sent.type, expected, at, pair);
    }
    if (from.index !== undefined && to.index !== undefined) this.compare(from.index, to.index, `${path}[]`, pair);
    else if (from.index !== undefined) {
      this.report(`${path}[]`, direction.overlooksProperties, direction.unknown("properties of any name"));
    } else if (to.index !== undefined) this.report(`${path}[]`, true, direction.further("properties of any name"));
  }
}

function labelsOf({ items, restLabel }: ElementList): (string | undefined)[] {
  return [...items.map(({ label }) => label), restLabel];
}

/** Returns the type sent at a list position. An absent optional element is sent as undefined if others follow it. */
function sentElement(list: ElementList, index: number): Type {
  const item = list.items[index];
  if (item === undefined) return list.rest!;
  const isFollowed = index < list.items.length - 1 || list.rest !== undefined;
  return item.optional && isFollowed ? { kind: "union", members: [item.type, { kind: "undefined" }] } : item.type;
}

/** A type without undefined as a member; undefined if nothing is left. */
function withoutUndefined(type: Type, definitions: Definitions): Type | undefined {
  if (!admits(type, "undefined", definitions)) return type;
  const defined = unionMembers(type, definitions).filter((member) => member.kind !== "undefined");
  return defined.length > 1 ? { kind: "union", members: defined } : defined[0];
}

/** A declared property, or what an index signature says about all others. */
function propertyOf(type: TypeOf<"object">, name: string): { type: Type; optional?: true } | undefined {
  if (Object.hasOwn(type.properties, name)) return type.properties[name];
  return type.index === undefined ? undefined : { type: type.index, optional: true };
}

function tooMany(): CellError {
  return new CellError("RESOURCE_EXHAUSTED", "the types of the two versions are too many to be compared");
}

function sentText(pair: Pair): string {
  return typeText(pair.sent, pair.sender);
}

function expectedText(pair: Pair): string {
  return typeText(pair.expected, pair.receiver);
}

function membersText(members: readonly ResolvedType[], definitions: Definitions): string {
  const shown = members.slice(0, SHOWN_MEMBERS_MAX).map((member) => typeText(member, definitions));
  return `${shown.join(" | ")}${members.length > SHOWN_MEMBERS_MAX ? " | ..." : ""}`;
}

function getOrAdd<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = make());
  return value;
}
