import { jsonText } from "../../base/mod.ts";
import { type Decision, type ResolvedType, Row, type Test, type UnionPlan } from "../../schema/mod.ts";
import { type Literal, type Outcome, type PlaceTest, ROWS, type UnionShape } from "./intermediate_model.ts";

/** A member of a union: its type, and the tag by which a decoder recognizes it. */
export interface Member {
  readonly type: ResolvedType;
  /** The member's tag value, if the union has a common tag property. */
  readonly tag?: Literal;
}

/** The members of a union without null and undefined, and the tables that tell them apart. */
export interface UnionTable extends Pick<UnionShape, "byRow" | "mapTests" | "listTests"> {
  readonly members: readonly Member[];
}

/** Converts the server's own decoding plan for a union into plain tables. */
export function unionTable(plan: UnionPlan, keepsLiterals: boolean): UnionTable {
  const members: Member[] = [];
  const add = (...types: (ResolvedType | undefined)[]): number[] =>
    types.flatMap((type) => type === undefined ? [] : [members.push({ type }) - 1]);
  const literal = (value: string | number | boolean): ResolvedType => ({ kind: "literal", value });
  // A literal such as "a" gets no variant of its own if the union also has its general type, such as `string`. It keeps
  // one if that type's constraints may exclude it.
  const strings = add(...(plan.string && !keepsLiterals ? [] : plan.strings.map(literal)), plan.string);
  const holdsAllNumbers = !keepsLiterals && plan.number?.kind === "number" && plan.number.format === undefined;
  const numbers = add(...(holdsAllNumbers ? [] : plan.numbers.map(literal)), plan.number);
  const holdsAllBigints = !keepsLiterals && plan.bigint !== undefined && plan.bigint.format === undefined;
  const bigintLiterals = plan.bigints.map((value): ResolvedType => ({ kind: "bigintLiteral", value }));
  const bigints = add(...(holdsAllBigints ? [] : bigintLiterals), plan.bigint);
  const booleans = plan.booleans.length === 2 ? add({ kind: "boolean" }) : add(...plan.booleans.map(literal));
  const bytes = add(plan.bytes);
  const dates = add(plan.date);
  const lists = add(plan.list, ...plan.lists?.members ?? []);
  const tagged = (plan.objects?.members ?? []).map(({ type, values }) => members.push({ type, tag: values[0]! }) - 1);
  const maps = [...tagged, ...add(plan.map, ...plan.maps?.members ?? [])];
  const rows: Record<typeof ROWS[number], number[]> = {
    absent: [],
    nil: [],
    false: plan.booleans.includes(false) ? booleans : [],
    true: plan.booleans.includes(true) ? booleans : [],
    number: [...numbers, ...bigints],
    bigint: [...bigints, ...numbers],
    string: strings,
    bytes,
    date: dates,
    list: lists,
    map: maps,
  };
  return {
    members,
    byRow: ROWS.map((row) => rows[row]),
    mapTests: plan.objects ? [tagTest(plan.objects, tagged)] : testsOf<string>(plan.maps, maps),
    listTests: testsOf<number>(plan.lists, lists).sort((one, other) => one.at - other.at),
  };
}

function tagTest({ property, members }: NonNullable<UnionPlan["objects"]>, variants: number[]): PlaceTest<string> {
  const tags = members.flatMap(({ values }, index) => values.map((value) => ({ value, variant: variants[index]! })));
  const outcome = (found: typeof tags): Outcome => {
    const possible = found.map(({ variant }) => variant);
    return { possible, keeping: possible };
  };
  return {
    at: property,
    expected: alternativesText(tags.map(({ value }) => literalText(value))),
    literals: tags.flatMap((tag) => typeof tag.value === "boolean" ? [] : [{ value: tag.value, ...outcome([tag]) }]),
    rows: ROWS.map((row) => outcome(tags.filter(({ value }) => typeof value === "boolean" && String(value) === row))),
  };
}

function testsOf<Place extends string | number>(
  decision: Decision | undefined,
  variants: number[],
): PlaceTest<Place>[] {
  const among = (bits: bigint): number[] => variants.filter((_, index) => (bits >> BigInt(index) & 1n) === 1n);
  return (decision?.tests ?? []).map((test) => {
    const outcome = (row: number): Outcome => ({
      possible: among(test.possible[row]!),
      keeping: among(test.keeping[row]!),
    });
    return {
      at: test.at as Place,
      expected: expectedAt(test),
      literals: [...test.literals].map(([value, row]) => ({ value: value as string | number, ...outcome(row) })),
      rows: ROWS.map((row) => outcome(Row[row])),
    };
  });
}

/**
 * Returns the "expected ..." text for a property or element that rules out all remaining variants of a union. Its value
 * may be valid on its own, and only conflict with the rest.
 */
function expectedAt({ at }: Test): string {
  return `a value that goes with the other ${typeof at === "string" ? "properties" : "elements"}`;
}

/** A literal as TypeScript writes it. */
export function literalText(value: Literal): string {
  return typeof value === "string" ? jsonText(value) : typeof value === "bigint" ? `${value}n` : String(value);
}

const TEXT_LENGTH_MAX = 80;

/** `"a" | "b"`, cut to fit into a message. */
export function alternativesText(texts: readonly string[]): string {
  const text = texts.join(" | ");
  return text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX - 3)}...`.toWellFormed();
}
