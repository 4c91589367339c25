import type { Lines, ListShape, MapShape, Outcome, PlaceTest, Shape, UnionShape } from "../model/mod.ts";
import { CARRIED, kindType, structLayout, variantMembers } from "./c_structs.ts";
import { block, quoted, stringCode, tokenCode } from "./c_syntax.ts";
import type { CTypes, Member } from "./c_types.ts";

const NUMBER_KINDS: Readonly<Record<string, string>> = { f: "FLOAT", i: "SIGNED", u: "UNSIGNED" };

/** Returns a designated initializer that points to an array, or nothing if it is empty, since C has no empty arrays. */
export function arrayOf(member: string, type: string, items: readonly string[]): Lines {
  return items.length > 0 && block(`.${member} = (const ${type}[])`, items.map((item) => `${item},`), "},");
}

/** Generates the runtime's `cell__type` descriptor for each requested shape. */
export class CTables {
  readonly #indexes = new Map<Shape, number>();

  constructor(private readonly types: CTypes) {}

  /** Returns a C expression that points to a shape's descriptor. */
  pointer(shape: Shape): string {
    return `&${this.types.prefix}__types[${this.#indexes.getOrInsert(shape, this.#indexes.size)}]`;
  }

  /** Generates the array of all requested descriptors, and of the descriptors that they point to. */
  code(): Lines {
    const rows: string[] = [];
    for (const [shape, index] of this.#indexes) rows.push(block(`[${index}] =`, this.#describe(shape), "},"));
    const head = `static const cell__type ${this.types.prefix}__types[${rows.length}]`;
    return rows.length > 0 && ["", `${head};`, block(`${head} =`, rows, "};")];
  }

  #describe(shape: Shape): Lines {
    const type = this.types.type(shape);
    const begin = (kind: string, size = `sizeof(${type})`): string =>
      `.kind = CELL__OF_${kind}, .size = ${size}, .text = ${quoted(shape.text)},`;
    switch (shape.kind) {
      case "nil":
      case "constant":
        return [
          begin("CONSTANT", "0"),
          literals([shape.kind === "constant" ? tokenCode(shape.value) : tokenCode(null)]),
        ];
      case "enum":
        return [begin("ENUM"), literals(shape.members.map(({ value }) => tokenCode(value)))];
      case "list":
      case "map":
      case "recursive": {
        const of = shape.kind === "recursive" ? shape.of : shape;
        return [begin(of.kind === "map" && of.isRecord ? "RECORD" : of.kind.toUpperCase()), this.#collection(of)];
      }
      case "object":
      case "tuple":
      case "nullable": {
        const { members, others } = structLayout(shape, this.types);
        return [
          begin(shape.kind.toUpperCase()),
          fields(members.map((member) => this.#member(member, type, shape.kind === "object"))),
          others && `.others = &(const cell__field)${this.#field(others.shape, type, others.name)},`,
          shape.kind === "object" && shape.isCarrier && `.is_carrier = true, .carried = offsetof(${type}, ${CARRIED}),`,
        ];
      }
      case "union": {
        const members = variantMembers(shape, this.types);
        const variants = shape.variants.map((variant, index) => this.#field(variant.shape, type, members[index]));
        return [begin("UNION"), fields(variants), choiceCode(shape, kindType(shape, this.types))];
      }
      default:
        return begin(/\d/.test(shape.kind) ? NUMBER_KINDS[shape.kind[0]!]! : shape.kind.toUpperCase());
    }
  }

  #collection(shape: ListShape | MapShape): Lines {
    const item = shape.kind === "list" ? this.types.type(shape.items) : this.types.entryType(shape);
    const parts = shape.kind === "list"
      ? [this.#field(shape.items, item, undefined)]
      : [this.#field(shape.key, item, "key"), this.#field(shape.value, item, "value")];
    return [`.item_size = sizeof(${item}),`, fields(parts)];
  }

  #field(shape: Shape, owner: string, member: string | undefined, ...more: (string | false | undefined)[]): string {
    const parts = [`.type = ${this.pointer(shape)}`, member && `.value = offsetof(${owner}, ${member})`, ...more];
    return `{${parts.filter((part) => part).join(", ")}}`;
  }

  #member({ slot, shape, value, has, isNull }: Member, owner: string, isProperty: boolean): string {
    const flags = [slot.isOptional && "OPTIONAL", shape !== slot.shape && "NULLABLE", slot.isIndirect && "POINTER"]
      .flatMap((flag) => flag ? [`CELL__${flag}`] : []);
    return this.#field(
      shape,
      owner,
      value,
      flags.length > 0 && `.flags = ${flags.join(" | ")}`,
      has && `.has = offsetof(${owner}, ${has})`,
      isNull && `.is_null = offsetof(${owner}, ${isNull})`,
      isProperty && `.name = ${stringCode(slot.name)}`,
    );
  }
}

function fields(items: readonly string[]): Lines {
  return [`.count = ${items.length},`, arrayOf("fields", "cell__field", items)];
}

function literals(items: readonly string[]): Lines {
  return [`.count = ${items.length},`, arrayOf("literals", "cell__token", items)];
}

function choiceCode({ byRow, mapTests, listTests }: UnionShape, kind: string): string {
  const tests = [...mapTests, ...listTests].map(testCode);
  return block(".choice = &(const cell__choice)", [
    `.kind_size = sizeof(${kind}),`,
    byRows("by_row", byRow.map((variants) => variants.length > 0 && variantsCode(variants))),
    `.test_count = ${tests.length},`,
    arrayOf("tests", "cell__test", tests),
  ], "},");
}

function testCode({ at, expected, literals, rows }: PlaceTest): string {
  const cases = literals.map((literal) => `{${tokenCode(literal.value)}, ${outcomeCode(literal)}}`);
  return block("", [
    typeof at === "string"
      ? `.container = CELL__MAP, .key = ${stringCode(at)},`
      : `.container = CELL__LIST, .index = ${at},`,
    `.expected = ${quoted(expected)},`,
    `.case_count = ${cases.length},`,
    arrayOf("cases", "cell__case", cases),
    byRows("rows", rows.map((outcome) => outcome.possible.length > 0 && outcomeCode(outcome))),
  ]);
}

/**
 * Generates a C array for decoding a union, with an element for each category of wire value (`ROWS`). Categories that
 * match no variant are omitted.
 */
function byRows(member: string, rows: readonly (string | false)[]): Lines {
  return rows.some((row) => row) &&
    block(`.${member} =`, rows.map((row, index) => row && `[${index}] = ${row},`), "},");
}

function outcomeCode({ possible, keeping }: Outcome): string {
  return `{${variantsCode(possible)}, ${variantsCode(keeping)}}`;
}

function variantsCode(variants: readonly number[]): string {
  return `{${variants.length === 0 ? "nullptr" : `(const uint16_t[]){${variants.join(", ")}}`}, ${variants.length}}`;
}
