import {
  indented,
  isDeclaration,
  type Lines,
  type Outcome,
  pascalCase,
  type PlaceTest,
  ROWS,
  type UnionShape,
  type Variant,
} from "../model/mod.ts";
import type { GoNames } from "./go_names.ts";
import { onlyValue, spell, wireLiteral } from "./go_type_expressions.ts";
import { block, comment, quoted } from "./go_syntax.ts";

/**
 * The wrapper type of a variant that is not a declared type. Only declared types can have the union's marker method.
 */
interface Wrapper {
  readonly underlying: string;
  /** An expression for the value that the wrapper `v` holds. */
  readonly unwrapped: string;
  /** The statements that read the value into `v`. */
  readonly reading: Lines;
}

function wrapperOf(variant: Variant, names: GoNames): Wrapper {
  const { shape } = variant;
  const name = names.of(variant);
  const { type, read } = spell(shape, names);
  if (shape.kind === "constant") {
    return { underlying: "struct{}", unwrapped: onlyValue(shape), reading: [`${read}(r)`, `v = ${name}{}`] };
  }
  if (shape.kind === "date" || shape.kind === "bigint") {
    const unwrapped = shape.kind === "date" ? "v.Time" : "v.Int";
    return { underlying: `struct{ ${type} }`, unwrapped, reading: `v = ${name}{${read}(r)}` };
  }
  return { underlying: type, unwrapped: `${type}(v)`, reading: `v = ${name}(${read}(r))` };
}

function typeOf(variant: Variant, names: GoNames): string {
  return names.of(isDeclaration(variant.shape) ? variant.shape : variant);
}

function wrappedVariants({ variants }: UnionShape): Variant[] {
  return variants.filter(({ shape }) => !isDeclaration(shape));
}

/**
 * Generates the sealed Go interface of a union, and the types of its variants. `embedded` names the interfaces that it
 * embeds.
 */
export function unionType(union: UnionShape, names: GoNames, embedded: readonly string[]): Lines[] {
  const name = names.of(union);
  const list = union.variants.map((variant) => `//   - [${typeOf(variant, names)}]`);
  return [
    [
      comment({ lines: [...union.doc.lines, "", `A value of ${name} is one of:`] }),
      list,
      union.doc.deprecated !== undefined && ["//", comment({ ...union.doc, lines: [] })],
      block(`type ${name} interface`, [embedded, `is${name}()`]),
    ],
    ...wrappedVariants(union).map((variant) => [
      comment(`${names.of(variant)} is a variant of [${name}].`),
      `type ${names.of(variant)} ${wrapperOf(variant, names).underlying}`,
    ]),
  ];
}

/** The methods of a union's variants, its table, and the function that reads it. */
export function unionCodec(union: UnionShape, names: GoNames): Lines[] {
  const name = names.of(union);
  const table = names.internal("union", union);
  const cases = union.variants.map((variant, index) => [
    `case ${index}:`,
    indented(
      "\t",
      isDeclaration(variant.shape) ? `v = ${spell(variant.shape, names).read}(r)` : wrapperOf(variant, names).reading,
    ),
  ]);
  return [
    ...variantMarkers(union, names),
    ...wrappedVariants(union).map((variant) =>
      block(
        `func (v ${names.of(variant)}) encode(w *writer)`,
        `${spell(variant.shape, names).write}(w, ${wrapperOf(variant, names).unwrapped})`,
      )
    ),
    `var ${table} = ${tableOf(union)}`,
    block(`func ${names.internal("decode", union)}(r *reader) (v ${name})`, [
      block(`${table}.read(r, func(variant int)`, ["switch variant {", cases, "}"], "})"),
      "return v",
    ]),
  ];
}

/** Generates the marker methods by which the variants implement a union's interface. */
export function variantMarkers(union: UnionShape, names: GoNames): Lines[] {
  const types = new Set(union.variants.map((variant) => typeOf(variant, names)));
  return [...types].map((type) => marker(type, names.of(union)));
}

/** Generates one marker method. gofmt keeps a function on one line only if it is short. */
function marker(type: string, union: string): Lines {
  const head = `func (${type}) is${union}()`;
  return new TextEncoder().encode(head).length < 90 ? `${head} {}` : block(head, []);
}

const rowName = (index: number): string => `row${pascalCase(ROWS[index]!)}`;

function tableOf({ text, byRow, mapTests, listTests }: UnionShape): string {
  const steps = [
    ...byRow.flatMap((variants, row) => variants.length === 0 ? [] : [`on(${rowName(row)}, ${variants.join(", ")})`]),
    ...mapTests.map((test) => testOf("rowMap", quoted(test.at), test)),
    ...listTests.map((test) => testOf("rowList", String(test.at), test)),
  ];
  return [`newUnion(${quoted(text)})`, ...steps].join(".\n\t");
}

function testOf(row: string, place: string, { expected, literals, rows }: PlaceTest): string {
  const entry = (found: string, { possible, keeping }: Outcome): string =>
    `\t{${found}, variants{${possible.join(", ")}}, variants{${keeping.join(", ")}}},`;
  return [
    `test(${row}, ${place}, ${quoted(expected)}, []outcome{`,
    ...literals.map((literal) => entry(wireLiteral(literal.value), literal)),
    ...rows.flatMap((outcome, index) => outcome.possible.length === 0 ? [] : [entry(rowName(index), outcome)]),
    "})",
  ].join("\n\t");
}
