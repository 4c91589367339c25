import { jsonText } from "../../base/mod.ts";
import type { EnumShape } from "../model/mod.ts";
import type { JavaNames } from "./java_names.ts";
import { wrapperType } from "./java_records.ts";
import { type JavaType, spellLiteral } from "./java_type_expressions.ts";
import { block, javadoc, literalExpression, quoted, spaced } from "./java_syntax.ts";

/**
 * The maximum number of constants in a Java enum. One method creates them all, and a method is limited to 64 KiB of
 * code.
 */
const CONSTANTS_MAX = 2000;

/**
 * Generates a Java enum. With too many literals, it generates a record that wraps the literal instead, and the server
 * validates the value.
 */
export function enumType(shape: EnumShape, names: JavaNames, warn: (message: string) => void): JavaType {
  const name = names.of(shape);
  const { members } = shape;
  const spellings = new Set(members.map(({ value }) => spellLiteral(value)));
  const [common = { type: "Object", boxed: "Object", codec: "WireUnknown.CODEC" }] = spellings.size === 1
    ? spellings
    : [];
  if (members.length > CONSTANTS_MAX) {
    warn(`${jsonText(shape.name)} has more values than a Java enum can have: ${name} is a record`);
    return wrapperType(name, shape.doc, common, []);
  }
  const isInt = members.every(({ value }) => typeof value === "number" && (value | 0) === value);
  const type = isInt ? "int" : common.type;
  const constants = names.constants(shape).map((constant, index) => {
    const { value } = members[index]!;
    return `${constant}(${isInt ? value : literalExpression(value)})`;
  });
  const body = spaced(
    `${constants.join(",\n")};`,
    `private final ${type} value;`,
    block(`${name}(${type} value)`, "this.value = value;"),
    ["/** Returns the literal that the constant stands for. */", block(`public ${type} value()`, "return value;")],
  );
  return {
    name,
    declaration: [javadoc(shape.doc), block(`public enum ${name}`, body)],
    codec: `return WireLiterals.of(${quoted(shape.text)}, List.of(${name}.values()), ${name}::value);`,
  };
}
