import { type Alternative, DeclaredProperties, type OtherMemberProperties } from "./other_member_properties.ts";

/**
 * The category of the value at one property or index, used as a row of a test's tables. Each literal that a member
 * declares there has its own row, numbered from `literals` on.
 */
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

/** The lookup tables that narrow down a value's union member by one of its properties or elements. */
export interface Test {
  /** The name of a property, or the index of an element. */
  readonly at: string | number;
  /** Maps each literal value that a member declares here to its index in `possible` and `keeping`. */
  readonly literals: ReadonlyMap<unknown, number>;
  /** A bit mask of the value categories (`Row`) that at least one union member allows here, excluding literals. */
  readonly rows: number;
  /** For each value category (`Row`), the union members that accept such a value here. */
  readonly possible: readonly Members[];
  /**
   * For each value category (`Row`), the union members that declare such a value here. The other members would drop it.
   */
  readonly keeping: readonly Members[];
}

/** A set of union members, as a bit mask. */
export type Members = bigint;

/** The index of the matching member, several indexes to try in order, or -1 if none matches. */
export type Choice = number | readonly number[];

/** A state of the automaton: the members that remain after some tests. */
export class Finding {
  /** Whether no further test can change the choice. */
  readonly isDecided: boolean;
  /** Whether this state is cached. */
  isKnown = false;
  /** The cached transitions to the next state, by test and row. */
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

/** The maximum number of cached states per union. There can be one state for every set of members. */
export const FINDINGS_MAX = 1024;

/**
 * Distinguishes union members whose encodings begin alike. It is built once from the types (`build_decision.ts`).
 * Encoders, decoders and the JSON reader look up a value's tested properties or elements, and get the matching member:
 *
 * 1. a member that does not allow the value found there is ruled out;
 * 2. among the rest, members that declare a present property win over members that do not.
 *
 * Several members remain only if they all decode the value alike. The first that accepts it is then used.
 *
 * Transitions between states (`Finding`) are cached. The tests thus form a lazily built automaton whose steps are
 * lookups.
 */
export class Decision {
  private readonly findings = new Map<string, Finding>();
  private declared: DeclaredProperties | undefined;
  private readonly foreign = new Map<Alternative, OtherMemberProperties | undefined>();
  /** The state in which choosing a union member starts, for MessagePack or JSON input: all members are possible. */
  readonly start: Finding;
  /** The start state for a JavaScript Map or Set. */
  readonly startOfCollection: Finding;
  /** The start state for any other JavaScript value. */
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

  /** Returns the next state after `test` has found `row`. */
  see(finding: Finding, test: Test, row: number): Finding {
    return finding.next.get(test)?.[row] ?? this.follow(finding, test, row);
  }

  private follow(finding: Finding, test: Test, row: number): Finding {
    const next = this.finding(finding.possible & test.possible[row]!, finding.keeping & test.keeping[row]!);
    // Incoming messages determine which states are reached, so the cache must be bounded.
    if (!next.isKnown) return next;
    let rows = finding.next.get(test);
    if (rows === undefined) finding.next.set(test, rows = new Array(test.possible.length));
    rows[row] = next;
    return next;
  }

  /** Returns the properties of other members that `member` would drop, or undefined if there are none. */
  foreignTo(member: Alternative): OtherMemberProperties | undefined {
    this.declared ??= new DeclaredProperties(this.members);
    if (!this.foreign.has(member)) this.foreign.set(member, this.declared.foreignTo(member));
    return this.foreign.get(member);
  }

  /** Returns the union members whose indexes `choice` holds, in the order in which they are tried. */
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

/** Returns a property's value, ignoring members of Object.prototype such as `toString`. */
function ownValue(object: object, name: string): unknown {
  const value = (object as { [name: string]: unknown })[name];
  return value !== undefined && value === (Object.prototype as { [name: string]: unknown })[name] ? undefined : value;
}

/** Returns the row for the value of a tested property or element. */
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
