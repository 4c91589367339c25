import {
  isDeclaration,
  type Lines,
  type Outcome,
  type PlaceTest,
  ROWS,
  type UnionShape,
  type Variant,
} from "../model/mod.ts";
import type { JavaNames } from "./java_names.ts";
import { wrapperType } from "./java_records.ts";
import { codecField, type JavaType, spell } from "./java_type_expressions.ts";
import { block, javadoc, literalExpression, quoted } from "./java_syntax.ts";

/** The sealed interface of a union, and a record for each variant that has none. */
export function unionTypes(union: UnionShape, names: JavaNames): JavaType[] {
  const name = names.of(union);
  const variants = union.variants.map((variant) => names.of(variant));
  const declaration = [
    javadoc(union.doc),
    block(`public sealed interface ${name}\n    permits ${[...new Set(variants)].join(",\n        ")}`),
  ];
  const codec = [
    `WireUnion<${name}> union = new WireUnion<>(${quoted(union.text)});`,
    variants.map((variant) => `union.variant(${variant}.class, ${codecField(variant)});`),
    union.byRow.map((indexes, row) => indexes.length > 0 && `union.on(${rowName(row)}, ${indexes.join(", ")});`),
    union.mapTests.map((test) => testOf("WireRow.MAP", quoted(test.at), test)),
    union.listTests.map((test) => testOf("WireRow.LIST", String(test.at), test)),
    "return union.asCodec();",
  ];
  const wrapped = union.variants.filter(({ shape }) => !isDeclaration(shape));
  return [{ name, declaration, codec }, ...wrapped.map((variant) => variantType(variant, name, names))];
}

function variantType(variant: Variant, union: string, names: JavaNames): JavaType {
  const { shape } = variant;
  const name = names.of(variant);
  const spelling = spell(shape, names);
  if (shape.kind !== "constant") return wrapperType(name, { lines: [] }, spelling, [union]);
  return {
    name,
    declaration: [javadoc({ lines: [`The literal ${shape.text}.`] }), `public record ${name}() implements ${union} {}`],
    codec: `return ${spelling.codec}.wrapped(literal -> new ${name}(), value -> ${literalExpression(shape.value)});`,
  };
}

const rowName = (index: number): string => `WireRow.${ROWS[index]!.toUpperCase()}`;

function testOf(row: string, place: string, { expected, literals, rows }: PlaceTest): Lines {
  const when = (found: string, { possible, keeping }: Outcome): string =>
    `union.when(${found}, new int[] {${possible.join(", ")}}, new int[] {${keeping.join(", ")}});`;
  return [
    `union.test(${row}, ${place}, ${quoted(expected)});`,
    literals.map((literal) => when(literalExpression(literal.value), literal)),
    rows.map((outcome, index) => outcome.possible.length > 0 && when(rowName(index), outcome)),
  ];
}
