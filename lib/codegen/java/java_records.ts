import { jsonText } from "../../base/mod.ts";
import {
  type Doc,
  hasField,
  indented,
  type Lines,
  type ObjectShape,
  type Shape,
  type Slot,
  type TupleShape,
} from "../model/mod.ts";
import type { JavaNames } from "./java_names.ts";
import {
  implementing,
  type JavaType,
  type SlotSpelling,
  spell,
  type Spelling,
  spellSlot,
} from "./java_type_expressions.ts";
import { block, javadoc, literalExpression, parenthesized, quoted, spaced } from "./java_syntax.ts";

/** The maximum number of constructor parameters. A long or a double counts as two. */
const PARAMETER_SLOTS_MAX = 254;

const UNKNOWN: Shape = { kind: "unknown", id: -1, text: "unknown" };

interface Component extends SlotSpelling {
  readonly name: string;
  readonly lines: readonly string[];
}

/** Generates the record of an object or a tuple. With too many components, the record wraps a map or a list instead. */
export function recordType(
  struct: ObjectShape | TupleShape,
  names: JavaNames,
  warn: (message: string) => void,
): JavaType {
  const name = names.of(struct);
  let { fields } = struct;
  let components = componentsOf(struct, fields, struct.kind === "object" ? struct.index : struct.rest, names);
  if (components.reduce((sum, { type }) => sum + (/^(?:long|double)$/.test(type) ? 2 : 1), 0) > PARAMETER_SLOTS_MAX) {
    warn(`${jsonText(struct.name)} has more parts than a Java record can have: ${name} holds them without types`);
    components = componentsOf(struct, fields = [], UNKNOWN, names);
  }
  const isCarrier = struct.kind === "object" && struct.isCarrier === true;
  const head = `public record ${name}${parenthesized(components.map(({ type, name }) => `${type} ${name}`))}`;
  const unused = components.values();
  const withComponent = ({ field, name: accessor }: Component): string => `.with(${field}, ${name}::${accessor})`;
  const steps = fields.map((slot) => hasField(slot) ? withComponent(unused.next().value!) : withFixed(slot, names));
  // Map each record component to its index among the decoded values, which also include the fields that have no
  // component.
  const places = [...fields.flatMap((slot, index) => hasField(slot) ? [index] : []), fields.length];
  const values = components.map((_, index) => `v.get(${places[index]})`);
  return {
    name,
    declaration: [
      javadoc(struct.doc, components),
      block(head + implementing(names.unionsOf(struct)), conveniences(name, components, isCarrier)),
    ],
    codec: [
      `return new WireStruct<${name}>${
        parenthesized([quoted(struct.text), `v -> new ${name}${parenthesized(values)}`])
      }`,
      indented(
        "    ",
        steps,
        [...unused].map(withComponent),
        isCarrier ? ".asCarrier();" : struct.kind === "object" ? ".asObject();" : ".asTuple();",
      ),
    ],
  };
}

function componentsOf(
  { kind }: ObjectShape | TupleShape,
  fields: readonly Slot[],
  othersShape: Shape | undefined,
  names: JavaNames,
): Component[] {
  const others = othersShape && othersComponent(kind, spell(othersShape, names));
  const slots = fields.filter(hasField);
  const identifiers = names.components(slots, others?.name);
  const components = slots.map((slot, index): Component => ({
    ...spellSlot(slot, names),
    name: identifiers[index]!,
    lines: describeSlot(slot),
  }));
  return others === undefined ? components : [...components, others];
}

/** Returns a slot's doc lines, plus notes on what its Java type cannot express. */
export function describeSlot({ doc, shape, isOptional }: Slot): string[] {
  const isMaybe = isOptional && ["nullable", "unknown", "nil"].includes(shape.kind);
  const note = isMaybe
    ? []
    : isOptional
    ? ["Null if it is absent."]
    : shape.kind === "nullable"
    ? ["May be null."]
    : [];
  return [...doc.lines, ...note, ...doc.deprecated === undefined ? [] : [`Deprecated. ${doc.deprecated}`]];
}

function othersComponent(kind: "object" | "tuple", { boxed, codec }: Spelling): Component {
  const field = `WireField.rest(${codec})`;
  return kind === "object"
    ? { name: "extra", type: `Map<String, ${boxed}>`, field, absent: "Map.of()", lines: ["All other properties."] }
    : { name: "rest", type: `List<${boxed}>`, field, absent: "List.of()", lines: ["All further elements."] };
}

function withFixed({ name, shape }: Slot, names: JavaNames): string {
  const only = shape.kind === "constant" ? literalExpression(shape.value) : "null";
  return `.with(WireField.fixed(${quoted(name)}, ${spell(shape, names).codec}, ${only}))`;
}

/**
 * A constructor of the required components alone, and a method to set each of the others. A carrier has such a method
 * for every component, since only these methods keep the fields of a newer release.
 */
function conveniences(record: string, components: readonly Component[], isCarrier: boolean): Lines {
  const { optional = [], required = [] } = Object.groupBy(
    components,
    ({ absent }) => absent === undefined ? "required" : "optional",
  );
  if (optional.length === 0 && !isCarrier) return [];
  const copy = `new ${record}(${components.map(({ name }) => name).join(", ")})`;
  return spaced(
    optional.length > 0 && [
      "/** Leaves out all that is optional. */",
      block(
        `public ${record}${parenthesized(required.map(({ type, name }) => `${type} ${name}`))}`,
        `this(${components.map(({ name, absent }) => absent ?? name).join(", ")});`,
      ),
    ],
    ...(isCarrier ? components : optional).map(({ type, name }) => [
      `/** Returns a copy with another {@code ${name}}. */`,
      block(
        `public ${record} with${name.replace(/^[a-z]/, (first) => first.toUpperCase())}(${type} ${name})`,
        isCarrier ? `return WireCarried.copied(this, ${copy});` : `return ${copy};`,
      ),
    ]),
  );
}

/**
 * Generates a Java record that wraps one value. It is used for a union variant that is not a record itself, and for a
 * list or map that contains itself.
 */
export function wrapperType(name: string, doc: Doc, { type, codec }: Spelling, unions: readonly string[]): JavaType {
  return {
    name,
    declaration: [javadoc(doc), block(`public record ${name}(${type} value)${implementing(unions)}`)],
    codec: `return ${codec}.wrapped(${name}::new, ${name}::value);`,
  };
}
