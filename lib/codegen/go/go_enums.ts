import { type ConstantShape, type EnumShape, indented, type Lines } from "../model/mod.ts";
import type { GoNames } from "./go_names.ts";
import { literalType, untypedLiteral, wireLiteral } from "./go_type_expressions.ts";
import { aligned, block, comment, quoted } from "./go_syntax.ts";

/**
 * Returns the Go type that can hold all literals of an enum. If there is none, returns undefined, and the constants are
 * numbered instead.
 */
export function underlyingType({ members }: EnumShape): string | undefined {
  if (members.every(({ value }) => typeof value === "number" && (value | 0) === value)) return "int";
  const types = new Set(members.map(({ value }) => literalType(value)));
  return types.size === 1 ? [...types][0] : undefined;
}

/** The type and the constants of an enum. */
export function enumType(shape: EnumShape, names: GoNames): Lines[] {
  const name = names.of(shape);
  const underlying = underlyingType(shape);
  const constants = shape.members.map((member, index) => ({
    name: names.of(member),
    rest: `${name} = ${underlying === undefined ? index + 1 : untypedLiteral(member.value)}`,
  }));
  return [
    [comment(shape.doc), `type ${name} ${underlying ?? "int"}`],
    [comment(`The values of [${name}].`), "const (", indented("\t", aligned(constants)), ")"],
  ];
}

/** Generates the `String` method of an enum whose constants are numbered. */
export function enumString(shape: EnumShape, names: GoNames): Lines {
  return underlyingType(shape) === undefined && [
    comment("String returns the literal that the constant stands for."),
    block(`func (v ${names.of(shape)}) String() string`, `return ${names.internal("enum", shape)}.nameOf(v)`),
  ];
}

/**
 * Generates the `encoding/json` methods of an enum whose constants are numbered, so that JSON has the literals and not
 * the numbers.
 */
export function enumJson(shape: EnumShape, names: GoNames): Lines[] {
  if (underlyingType(shape) !== undefined) return [];
  const name = names.of(shape);
  const members = shape.members.map((member) => ({
    constant: names.of(member),
    literal: wireLiteral(typeof member.value === "bigint" ? String(member.value) : member.value),
  }));
  const failure = `errors.New(${quoted(`expected ${shape.text}`)})`;
  return [
    [
      comment("MarshalJSON writes the literal that the constant stands for."),
      block(`func (v ${name}) MarshalJSON() ([]byte, error)`, [
        "switch v {",
        members.map(({ constant, literal }) => [`case ${constant}:`, `\treturn json.Marshal(${literal})`]),
        "}",
        `return nil, ${failure}`,
      ]),
    ],
    [
      comment("UnmarshalJSON reads one of the literals."),
      block(`func (v *${name}) UnmarshalJSON(text []byte) error`, [
        "var value any",
        block("if err := json.Unmarshal(text, &value); err != nil", "return err"),
        "switch {",
        members.map(({ constant, literal }) => [`case value == ${literal}:`, `\t*v = ${constant}`]),
        ["default:", `\treturn ${failure}`],
        "}",
        "return nil",
      ]),
    ],
  ];
}

/** Generates an enum's codec table and its write method. */
export function enumCodec(shape: EnumShape, names: GoNames): Lines[] {
  const table = names.internal("enum", shape);
  return [
    [
      `var ${table} = newEnum(${quoted(shape.text)}, []member[${names.of(shape)}]{`,
      shape.members.map((member) => `\t{${names.of(member)}, ${wireLiteral(member.value)}},`),
      "})",
    ],
    block(`func (v ${names.of(shape)}) encode(w *writer)`, `${table}.write(w, v)`),
  ];
}

/** Generates the codec table of a single literal. */
export function constantCodec(shape: ConstantShape, names: GoNames): string {
  const { text, value } = shape;
  const parts = [quoted(text), untypedLiteral(value), wireLiteral(value)];
  return `var ${names.constant(shape)} = newConstant[${literalType(value)}](${parts.join(", ")})`;
}
