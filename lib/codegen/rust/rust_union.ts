import {
  indented,
  type Lines,
  lines,
  type Outcome,
  type PlaceTest,
  type Shape,
  type UnionShape,
} from "../model/mod.ts";
import { isOrdered, type RustDeclaration, type RustTypes } from "./rust_types.ts";
import { RustObject } from "./rust_object.ts";
import { block, documented, literalCode, quoted } from "./rust_syntax.ts";

/**
 * Declares a union as an enum. An anonymous object becomes a variant with fields, and a literal becomes a unit variant.
 */
export function unionDeclaration(shape: UnionShape, types: RustTypes): RustDeclaration {
  const name = types.name(shape);
  const names = types.variantNames(shape.variants);
  const variants = shape.variants.map((variant, index) => variantCode(name, names[index]!, variant.shape, types));
  const reads = variants.map(({ read }, index) => `${index === variants.length - 1 ? "_" : index} => ${read},`);
  return {
    type: lines(
      documented(shape.doc),
      `#[derive(Clone, Debug, PartialEq${isOrdered(shape) ? ", Eq, PartialOrd, Ord, Hash" : ""})]`,
      block(`pub enum ${name}`, variants.map(({ declaration }) => declaration)),
    ),
    write: block("match value", variants.map(({ write }) => `${write},`)),
    read: [
      block("static _UNION: rt::Union = rt::Union", [
        `expected: ${quoted(shape.text)},`,
        `by_row: [${shape.byRow.map(indexes).join(", ")}],`,
        slice("map_tests", shape.mapTests.map(testCode)),
        slice("list_tests", shape.listTests.map(testCode)),
      ], "};"),
      block("_UNION.read(r, |r, variant| match variant", reads, "})"),
    ],
  };
}

function variantCode(union: string, name: string, shape: Shape, types: RustTypes) {
  const path = `${union}::${name}`;
  if (shape.kind === "constant") {
    const literal = literalCode(shape.value);
    const read = `${literal}.read(r, ${quoted(shape.text)}).map(|()| ${path})`;
    return { declaration: `${name},`, write: `${path} => ${literal}.write(w)`, read };
  }
  if (shape.kind === "object" && !types.isNamedInSource(shape)) {
    const object = new RustObject(shape, types);
    return {
      declaration: object.isEmpty ? `${name},` : block(name, object.fields(""), "},"),
      write: `${object.pattern(path)} => ${object.write()}`,
      // Use a closure, or a debug build would keep the variables of all variants on the stack at each nesting level.
      read: block("(||", object.read(path), "})()"),
    };
  }
  const codec = types.codec(shape);
  return {
    declaration: `${name}(${types.type(shape)}),`,
    write: `${path}(value) => <${codec}>::write(w, value)`,
    read: `<${codec}>::read(r).map(${path})`,
  };
}

function testCode({ at, expected, literals, rows }: PlaceTest): string {
  return block("rt::Test", [
    `at: rt::Place::${typeof at === "string" ? `Key(${quoted(at)})` : `Index(${at})`},`,
    `expected: ${quoted(expected)},`,
    slice("literals", literals.map((literal) => `(${literalCode(literal.value)}, ${outcomeCode(literal)}),`)),
    `rows: [${rows.map(outcomeCode).join(", ")}],`,
  ], "},");
}

function outcomeCode({ possible, keeping }: Outcome): string {
  return `(${indexes(possible)}, ${indexes(keeping)})`;
}

function indexes(variants: readonly number[]): string {
  return `&[${variants.join(", ")}]`;
}

function slice(field: string, items: readonly string[]): Lines {
  return items.length === 0 ? `${field}: &[],` : [`${field}: &[`, indented("    ", items), "],"];
}
