import { DeclaredProperties, type OtherMemberProperties } from "./other_member_properties.ts";
import type { ResolvedType } from "../types/mod.ts";

/** What a value has at one place. A literal that a member names there has a row of its own, from `literals` on. */
export const Row = {
  absent: 0,
  nil: 1,
  false: 2,
  true: 3,
  number: 4,
  bigint: 5,
  string: 6,
  bytes: 7,
  date: 8,
  list: 9,
  map: 10,
  literals: 11,
} as const;

/** A member that begins on the wire like others of its union: as an array, or as a map. */
export type Alternative = Extract<ResolvedType, { kind: "array" | "set" | "tuple" | "map" | "object" }>;

/** Looks at one place of a value. */
export interface Test {
  /** The name of a property, or the index of an element. */
  readonly at: string | number;
  /** The row of each literal. */
  readonly literals: ReadonlyMap<unknown, number>;
  /** The rows that some member can have there, as bits; literals apart. */
  readonly rows: number;
  /** Per row the members that can have it there. */
  readonly possible: readonly Members[];
  /** Per row the members that declare what is there. The others would lose it. */
  readonly keeping: readonly Members[];
}

/** Members of a union, a bit for each. */
export type Members = bigint;

/** A member by its index, several that can be tried in this order, or -1 for none. */
export type Choice = number | readonly number[];

/** What is known of a value after some tests. */
export class Finding {
  /** Whether no further test can change the choice. */
  readonly isDecided: boolean;
  /** Whether it is remembered how to get here. */
  isKnown = false;
  /** By test and row the finding after it, as far as there was such a value. */
  readonly next = new Map<Test, (Finding | undefined)[]>();
  private known: Choice | undefined;

  constructor(readonly possible: Members, readonly keeping: Members) {
    this.isDecided = (possible & (possible - 1n)) === 0n;
  }

  get choice(): Choice {
    return this.known ??= this.choose();
  }

  private choose(): Choice {
    const kept = this.possible & this.keeping;
    const indexes: number[] = [];
    for (let rest = kept === 0n ? this.possible : kept, index = 0; rest > 0n; rest >>= 1n, index++) {
      if ((rest & 1n) === 1n) indexes.push(index);
    }
    return indexes.length > 1 ? indexes : indexes[0] ?? -1;
  }
}

/** Findings of one union that are remembered. There can be as many as sets of members. */
export const FINDINGS_MAX = 1024;

/**
 * Tells members apart that begin alike. It is made once from the types (`build_decision.ts`); encoders, decoders and the
 * reader of JSON look up what a value has at each tested place, and get the member that it belongs to:
 *
 * 1. a member that cannot have what is there is out;
 * 2. of the others, those that do not declare a property that is there give way to those that do.
 *
 * Several are left only where a value means the same to all of them. The first that takes it is as good as any.
 *
 * The way from one finding to the next is remembered. So the tests become an automaton whose steps are lookups, of which
 * only the part exists that values need.
 */
export class Decision {
  private readonly findings = new Map<string, Finding>();
  private declared: DeclaredProperties | undefined;
  private readonly foreign = new Map<Alternative, OtherMemberProperties | undefined>();
  /** What is known of a message or of JSON before the first test. */
  readonly start: Finding;
  /** The same of a JavaScript value that is a Map or a Set. */
  readonly startOfCollection: Finding;
  /** And of any other JavaScript value. */
  readonly startOfOther: Finding;

  /**
   * @param members In the order in which they are tried.
   * @param collections The members that are a Map or a Set in JavaScript.
   */
  constructor(readonly members: readonly Alternative[], readonly tests: readonly Test[], collections: Members) {
    const everyone = (1n << BigInt(members.length)) - 1n;
    this.start = this.finding(everyone, everyone);
    this.startOfCollection = this.finding(collections, everyone);
    this.startOfOther = this.finding(everyone & ~collections, everyone);
  }

  private finding(possible: Members, keeping: Members): Finding {
    const key = `${possible} ${keeping}`;
    let finding = this.findings.get(key);
    if (finding === undefined) {
      finding = new Finding(possible, keeping);
      if (this.findings.size < FINDINGS_MAX) {
        this.findings.set(key, finding);
        finding.isKnown = true;
      }
    }
    return finding;
  }

  /** What is known once a test has found a row. */
  see(finding: Finding, test: Test, row: number): Finding {
    return finding.next.get(test)?.[row] ?? this.follow(finding, test, row);
  }

  private follow(finding: Finding, test: Test, row: number): Finding {
    const next = this.finding(finding.possible & test.possible[row]!, finding.keeping & test.keeping[row]!);
    // Messages choose the way, so what is remembered of it has a bound.
    if (!next.isKnown) return next;
    let rows = finding.next.get(test);
    if (rows === undefined) finding.next.set(test, rows = new Array(test.possible.length));
    rows[row] = next;
    return next;
  }

  /** What a member would lose of an object that has properties of others; undefined if there can be no such thing. */
  foreignTo(member: Alternative): OtherMemberProperties | undefined {
    this.declared ??= new DeclaredProperties(this.members);
    if (!this.foreign.has(member)) this.foreign.set(member, this.declared.foreignTo(member));
    return this.foreign.get(member);
  }

  /** The members that a choice stands for. */
  chosen(choice: Choice): readonly Alternative[] {
    if (typeof choice === "number") return choice < 0 ? [] : [this.members[choice]!];
    return choice.map((index) => this.members[index]!);
  }

  /** The member that a JavaScript value belongs to. */
  ofValue(value: object): Choice {
    const isCollection = value instanceof Map || value instanceof Set;
    const parts = value instanceof Set ? [...value] : value;
    let finding = isCollection ? this.startOfCollection : this.startOfOther;
    for (const test of this.tests) {
      if (finding.isDecided) break;
      finding = this.see(finding, test, rowOf(test, parts));
    }
    return finding.choice;
  }
}

function rowOf(test: Test, container: object): number {
  const { at } = test;
  if (typeof at === "number") {
    const items = container as readonly unknown[];
    return at >= items.length ? Row.absent : items[at] === undefined ? Row.nil : rowOfPart(test, items[at]);
  }
  const part = container instanceof Map ? container.get(at) : ownValue(container, at);
  return rowOfPart(test, part);
}

/** What every object has without having it, such as `toString`, is not a value. */
function ownValue(object: object, name: string): unknown {
  const value = (object as { [name: string]: unknown })[name];
  return value !== undefined && value === (Object.prototype as { [name: string]: unknown })[name] ? undefined : value;
}

/** The row of what stands at the place of a test. */
export function rowOfPart({ literals }: Test, part: unknown): number {
  switch (typeof part) {
    case "undefined":
      return Row.absent;
    case "string":
      return literals.get(part) ?? Row.string;
    case "number":
      return literals.get(part) ?? Row.number;
    case "boolean":
      return part ? Row.true : Row.false;
    case "bigint":
      return Row.bigint;
    case "object":
      if (part === null) return Row.nil;
      if (part instanceof Uint8Array) return Row.bytes;
      if (part instanceof Date) return Row.date;
      return Array.isArray(part) || part instanceof Set ? Row.list : Row.map;
    default:
      return Row.map;
  }
}
