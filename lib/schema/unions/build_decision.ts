import { CellError } from "../../base/mod.ts";
import { type Admission, admissionAt, areDisjoint, areEqual, asWritten, NOTHING_THERE } from "./allowed_values.ts";
import { Decision, type Test } from "./decision_automaton.ts";
import type { Alternative } from "./other_member_properties.ts";
import { AmbiguousEncodings, placesOf } from "./ambiguous_encodings.ts";
import { testAt } from "./discriminating_property_table.ts";
import { type Definitions, partsOf, resolve, type Type, typeText, unionSize } from "../types/mod.ts";

/**
 * The maximum number of a union's members that can be told apart only by inspecting their contents. Members with a
 * common tag are not counted.
 */
const ALTERNATIVES_MAX = 256;

/** The number of properties or indexes whose comparison costs one unit of a schema's work budget for unions. */
const PLACES_A_STEP = 16;

type Place = string | number;
type Pair = readonly [one: number, other: number];

/**
 * Builds the tests by which a decoder chooses among union members that are all encoded as arrays, or all as maps.
 * Throws INVALID_ARGUMENT with an example if two of them would decode one value differently. `charge` is called with
 * the number of steps of work.
 */
export function decide(
  members: readonly Alternative[],
  definitions: Definitions,
  charge: (steps: number) => void,
): Decision {
  if (members.length > ALTERNATIVES_MAX) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `expected at most ${ALTERNATIVES_MAX} members without a common tag in one union, found ${members.length}`,
    );
  }
  return new Alternatives(members, definitions, charge).decision();
}

class Alternatives {
  /** The values that each member allows at the properties or indexes that it declares. */
  private readonly admissions: readonly ReadonlyMap<Place, Admission>[];
  /**
   * The usefulness of each property or index as a test. It grows with the number of members that declare it; the first
   * wins a tie.
   */
  private readonly ranks: ReadonlyMap<Place, number>;
  private readonly tested = new Set<Place>();

  constructor(
    private readonly members: readonly Alternative[],
    private readonly definitions: Definitions,
    private readonly charge: (steps: number) => void,
  ) {
    this.chargeTypes();
    const places = placesOf(...members);
    this.admissions = members.map((member) => this.admissionsOf(member, places));
    const counts = new Map(places.map((at) => [at, 0]));
    for (const own of this.admissions) for (const at of own.keys()) counts.set(at, counts.get(at)! + 1);
    this.ranks = new Map(places.map((at, index) => [at, counts.get(at)! - index / places.length]));
  }

  /**
   * Charges the work budget for the nested types of a union's members. Each type is charged once, since many properties
   * may refer to one long union.
   */
  private chargeTypes(): void {
    const types = new Set<Type>();
    for (const member of this.members) {
      const parts = partsOf(member);
      this.charge(1 + parts.length);
      for (const part of parts) types.add(resolve(part, this.definitions));
    }
    for (const type of types) this.charge(unionSize(type, this.definitions));
  }

  private admissionsOf(member: Alternative, places: readonly Place[]): ReadonlyMap<Place, Admission> {
    const isNamed = member.kind === "object" && member.index === undefined;
    const own = isNamed ? Object.keys(member.properties) : places;
    this.charge(own.length);
    const admissions = new Map<Place, Admission>();
    for (const at of own) {
      const admission = admissionAt(member, at, this.definitions);
      if (admission !== undefined) admissions.set(at, admission);
    }
    return admissions;
  }

  decision(): Decision {
    const { members } = this;
    const open = this.openPairs();
    for (const [one, other] of open) this.testDifferences(one, other);
    const order = this.ordered(open);
    const isCollection = (index: number): boolean => members[index]!.kind === "map" || members[index]!.kind === "set";
    return new Decision(
      order.map((index) => members[index]!),
      this.tests(order),
      order.reduce((bits, index, position) => isCollection(index) ? bits | 1n << BigInt(position) : bits, 0n),
    );
  }

  /** Returns the pairs of members that no property or index distinguishes. Adds a test for every other pair. */
  private openPairs(): Pair[] {
    const open: Pair[] = [];
    this.members.forEach((_, one) => {
      for (let other = one + 1; other < this.members.length; other++) {
        this.charge((this.admissions[one]!.size + this.admissions[other]!.size) / PLACES_A_STEP);
        if (!this.separate(one, other)) open.push([one, other]);
      }
    });
    return open;
  }

  /** Visits the properties or indexes that either member declares, until `visit` returns true. */
  private somePlace(
    one: number,
    other: number,
    visit: (at: Place, first: Admission | undefined, second: Admission | undefined) => boolean,
  ): boolean {
    const left = this.admissions[one]!;
    const right = this.admissions[other]!;
    for (const [at, first] of left) if (visit(at, first, right.get(at))) return true;
    for (const [at, second] of right) if (!left.has(at) && visit(at, undefined, second)) return true;
    return false;
  }

  /**
   * Adds a test of a property or index at which the two members allow disjoint values. Returns false if there is none.
   */
  private separate(one: number, other: number): boolean {
    let best: Place | undefined;
    let bestRank = -Infinity;
    const isTested = this.somePlace(one, other, (at, first = NOTHING_THERE, second = NOTHING_THERE) => {
      if (first === second || !areDisjoint(first, second)) return false;
      // Prefer a test that does not depend on telling a number from a bigint, because some languages encode every large
      // integer like a bigint.
      const isSure = areDisjoint(asWritten(first), asWritten(second));
      if (isSure && this.tested.has(at)) return true;
      // Prefer a property that both members declare, since it also detects values that match neither.
      const isCommon = first !== NOTHING_THERE && second !== NOTHING_THERE;
      const rank = this.ranks.get(at)! + this.members.length * ((isCommon ? 1 : 0) + (isSure ? 2 : 0));
      if (rank > bestRank) {
        best = at;
        bestRank = rank;
      }
      return false;
    });
    if (!isTested && best !== undefined) this.tested.add(best);
    return isTested || best !== undefined;
  }

  /** Adds a test for every property or index at which the two members differ. */
  private testDifferences(one: number, other: number): void {
    this.somePlace(one, other, (at, first, second) => {
      if (this.tested.has(at)) return false;
      if (first === undefined || second === undefined || !areEqual(first, second)) this.tested.add(at);
      return false;
    });
  }

  /**
   * Returns the members in declaration order, except that a member precedes any member that would accept and change its
   * values.
   */
  private ordered(open: readonly Pair[]): number[] {
    const { members, definitions, charge } = this;
    const ambiguities = new AmbiguousEncodings(definitions, charge);
    const isOpen = new Set(open.map(([one, other]) => one * members.length + other));
    const examples = new Map<number, string | undefined>();
    const changed = (reader: number, member: number): string | undefined => {
      if (!isOpen.has(Math.min(reader, member) * members.length + Math.max(reader, member))) return undefined;
      const key = reader * members.length + member;
      if (!examples.has(key)) examples.set(key, ambiguities.findAmong(members[reader]!, members[member]!));
      return examples.get(key);
    };
    const order: number[] = [];
    members.forEach((_, member) => {
      const before = order.findIndex((reader) =>
        changed(reader, member) !== undefined && changed(member, reader) === undefined
      );
      order.splice(before < 0 ? order.length : before, 0, member);
    });
    order.forEach((reader, index) => {
      for (const member of order.slice(index + 1)) {
        const example = changed(reader, member);
        if (example !== undefined) throw this.indistinct(members[member]!, members[reader]!, example);
      }
    });
    return order;
  }

  private indistinct(member: Alternative, reader: Alternative, example: string): CellError {
    const [one, other] = [member, reader].map((type) => typeText(type, this.definitions));
    const tag = member.kind === "object" && reader.kind === "object"
      ? 'add a property to both that differs, such as kind: "a" and kind: "b"'
      : `wrap each in an object with a property such as kind: "${
        member.kind === "map" || member.kind === "object" ? "map" : "list"
      }"`;
    return new CellError(
      "INVALID_ARGUMENT",
      `a receiver cannot tell ${one} and ${other} in one union apart: ${example} of the first would arrive as a value ` +
        `of the second; ${tag}`,
    );
  }

  private tests(order: readonly number[]): Test[] {
    const admissions = new Map([...this.tested].map((at) => [at, new Map<number, Admission>()]));
    order.forEach((member, position) => {
      for (const [at, admission] of this.admissions[member]!) admissions.get(at)?.set(position, admission);
    });
    const everyone = (1n << BigInt(order.length)) - 1n;
    return [...admissions].map(([at, own]) => testAt(at, own, everyone));
  }
}
