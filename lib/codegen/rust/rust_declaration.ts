import {
  type ConstantShape,
  type EnumShape,
  lines,
  type ObjectShape,
  type RecursiveShape,
  type TupleShape,
} from "../model/mod.ts";
import { RustObject } from "./rust_object.ts";
import { block, documented, literalCode, quoted } from "./rust_syntax.ts";
import type { NamedShape, RustDeclaration, RustTypes } from "./rust_types.ts";
import { unionDeclaration } from "./rust_union.ts";

/** Generates the Rust declaration and codec of a named type. */
export function declarationOf(shape: NamedShape, types: RustTypes): RustDeclaration {
  switch (shape.kind) {
    case "object":
      return objectDeclaration(shape, types);
    case "tuple":
      return tupleDeclaration(shape, types);
    case "enum":
      return enumDeclaration(shape, types);
    case "union":
      return unionDeclaration(shape, types);
    case "recursive":
      return recursiveDeclaration(shape, types);
    case "constant":
      return constantDeclaration(shape, types);
  }
}

/** The traits that a type without floats or allocations derives. */
const PLAIN = "Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash";

function derived(hasDefault: boolean): string {
  return `#[derive(Clone, Debug, ${hasDefault ? "Default, " : ""}PartialEq)]`;
}

/** Declares an object as a struct. */
function objectDeclaration(shape: ObjectShape, types: RustTypes): RustDeclaration {
  const name = types.name(shape);
  const object = new RustObject(shape, types);
  return {
    type: lines(
      documented(shape.doc),
      derived(types.hasDefault(shape)),
      object.isEmpty ? `pub struct ${name} {}` : block(`pub struct ${name}`, object.fields("pub ")),
    ),
    write: [`let ${object.pattern("Self")} = value;`, object.write()],
    read: object.read("Self"),
  };
}

/** Declares a tuple as a Rust tuple or a tuple struct. Rest elements go into its last field. */
function tupleDeclaration(shape: TupleShape, types: RustTypes): RustDeclaration {
  const { fields, rest } = shape;
  const name = types.name(shape);
  const isAlias = types.isAlias(shape);
  const elements = fields.map((slot, index) => {
    const codec = types.codec(slot.shape, slot.isIndirect);
    const reader = types.slotReader(slot);
    return {
      type: types.slotType(slot),
      write: slot.isOptional
        ? `tuple.optional::<${codec}>(rt::view::<${codec}>(&value.${index}))?;`
        : `tuple.put::<${codec}>(&value.${index})?;`,
      read: slot.isOptional
        ? `tuple.optional::<${reader.codec}>()?${reader.suffix},`
        : `tuple.required::<${codec}>(${quoted(slot.shape.text)})?,`,
    };
  });
  if (rest !== undefined) {
    const call = `tuple.rest::<${types.codec(rest)}>`;
    elements.push({
      type: `Vec<${types.type(rest)}>`,
      write: `${call}(&value.${fields.length})?;`,
      read: `${call}()?,`,
    });
  }
  const parts = elements.map(({ type }) => isAlias ? type : `pub ${type}`).join(", ");
  return {
    type: lines(
      documented(shape.doc),
      isAlias
        ? `pub type ${name} = (${parts}${elements.length === 1 ? "," : ""});`
        : [derived(types.hasDefault(shape)), `pub struct ${name}(${parts});`],
    ),
    write: block("rt::Elements::write(w, |tuple|", [elements.map(({ write }) => write), "Ok(())"], "})"),
    read: [
      `rt::Tuple::read(r, ${quoted(shape.text)}, |tuple| Ok(${isAlias ? "" : "Self"}(`,
      elements.map(({ read }) => `    ${read}`),
      ")))",
    ],
    support: isAlias && `pub(super) struct ${types.codec(shape)};`,
  };
}

/** Declares an enum without fields, whose variants display as their literals. */
function enumDeclaration(shape: EnumShape, types: RustTypes): RustDeclaration {
  const name = types.name(shape);
  const variants = types.variantNames(shape.members);
  const literal = (of: string): string => `Self::_MEMBERS[*${of} as usize].1`;
  const members = shape.members.map(({ value }, index) => `(${name}::${variants[index]}, ${literalCode(value)}),`);
  return {
    type: lines(
      documented(shape.doc),
      `#[derive(${PLAIN})]`,
      block(`pub enum ${name}`, variants.map((variant) => `${variant},`)),
    ),
    write: `${literal("value")}.write(w)`,
    read: `rt::read_member(r, ${quoted(shape.text)}, Self::_MEMBERS)`,
    support: [
      block(`impl ${name}`, [
        "const _MEMBERS: &'static [(Self, rt::Literal)] = &[",
        members.map((member) => `    ${member}`),
        "];",
      ]),
      "",
      block(
        `impl fmt::Display for ${name}`,
        block("fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result", `fmt::Display::fmt(&${literal("self")}, f)`),
      ),
    ],
  };
}

/** Declares a literal as a struct without fields. */
function constantDeclaration(shape: ConstantShape, types: RustTypes): RustDeclaration {
  const literal = literalCode(shape.value);
  const spelled = typeof shape.value === "string" ? quoted(shape.value) : String(shape.value);
  return {
    type: lines(
      documented({ lines: [`The literal ${spelled}.`] }),
      `#[derive(${PLAIN}, Default)]`,
      `pub struct ${types.name(shape)};`,
    ),
    write: `${literal}.write(w)`,
    read: `${literal}.read(r, ${quoted(shape.text)}).map(|()| Self)`,
  };
}

/** Declares a recursive list or map as a struct that wraps it. */
function recursiveDeclaration(shape: RecursiveShape, types: RustTypes): RustDeclaration {
  return {
    type: lines(documented(shape.doc), derived(true), `pub struct ${types.name(shape)}(pub ${types.type(shape.of)});`),
    write: `<${types.codec(shape.of)}>::write(w, &value.0)`,
    read: `<${types.codec(shape.of)}>::read(r).map(Self)`,
  };
}
