import {
  type Declaration,
  indented,
  isTextKey,
  type Lines,
  lines,
  type Literal,
  type ObjectShape,
  partsOf,
  recordOf,
  type Shape,
  type Slot,
  takesNil,
  type TupleShape,
  type UnionShape,
} from "../model/mod.ts";
import { annotated, constraintsOf } from "./pydantic_constraints.ts";
import { otherMemberProperties } from "./pydantic_other_member_properties.ts";
import { attributeNames, MODULE_NAMES } from "./python_module.ts";
import { docstring, INDENT, listed, literal } from "./python_syntax.ts";
import { isFraction, PythonTypes } from "./python_types.ts";

/**
 * The reserved attribute names: the public attributes of `BaseModel` and its metaclass, and `Config`, which Pydantic
 * treats as settings.
 */
const BASE_MODEL_NAMES = `
  Config construct copy dict from_orm json model_computed_fields model_config model_construct model_copy model_dump
  model_dump_json model_extra model_fields model_fields_set model_json_schema model_parametrized_name model_post_init
  model_rebuild model_validate model_validate_json model_validate_strings mro parse_file parse_obj parse_raw register
  schema schema_json update_forward_refs validate
`.trim().split(/\s+/);

/** The kinds that JSON encodes as a string or a number. A union tries them last, in the same order as `cell call`. */
const CONVERTED = ["i64", "u64", "bigint", "date", "bytes"];

/**
 * Generates Pydantic type annotations. They extend those of a Python client with constraints, and with conversions from
 * and to the JSON of `cell call`.
 */
export class PydanticTypes extends PythonTypes {
  #reserved: ReadonlySet<string> | undefined;

  override annotation(shape: Shape, hidden: ReadonlySet<string> = new Set()): string {
    const constraints = "name" in shape ? [] : constraintsOf(shape.source);
    switch (shape.kind) {
      case "boolean":
        return "pydantic.StrictBool";
      case "string":
        return annotated("pydantic.StrictStr", ...constraints);
      case "bytes":
        return annotated("pydantic.StrictBytes", ...constraints, "_BASE64");
      case "date":
        return "_Date";
      case "f32":
      case "f64":
        return constraints.length === 0 ? "_Number" : annotated("pydantic.StrictFloat", ...constraints, "_NUMBER");
      case "i64":
      case "u64":
      case "bigint":
        return annotated("pydantic.StrictInt", ...constraints, "_FROM_DIGITS", "_TO_DIGITS");
      case "constant":
        return literalTypes([shape.value])[0]!;
      case "map": {
        const names = shape.source?.kind === "object" ? shape.source.checks?.propertyNames : undefined;
        const key: Shape = names === undefined
          ? shape.key
          : { ...shape.key, source: { kind: "string", checks: names } };
        return annotated(
          super.annotation({ ...shape, key }, hidden),
          ...isTextKey(key) ? [] : ["_Pairs()"],
          ...constraints,
        );
      }
      default:
        return annotated(
          shape.source?.kind === "integer" ? "pydantic.StrictInt" : super.annotation(shape, hidden),
          ...constraints,
        );
    }
  }

  protected override declaration(shape: Declaration, name: string): string {
    if (shape.kind === "object") return this.#model(shape, name);
    const value = this.#aliased(shape);
    // Pydantic follows a recursive alias only if it has a name at run time.
    const statement = partsOf(shape).some((part) => this.looksAhead(part))
      ? `${name} = TypeAliasType(${literal(name)}, ${value})`
      : `${name}: TypeAlias = ${value}`;
    return lines(statement, docstring(shape.doc));
  }

  #aliased(shape: Exclude<Declaration, ObjectShape>): string {
    switch (shape.kind) {
      case "enum":
        return unionOf(literalTypes(shape.members.map(({ value }) => value)));
      case "tuple":
        return this.#tuple(shape);
      case "union":
        return annotated(this.#union(shape), ...this.#wholeCheck(shape));
      case "recursive":
        return this.quoted(shape.of);
    }
  }

  #tuple(shape: TupleShape): string {
    // In a TypeAliasType, mypy resolves a forward reference only if the whole member is quoted.
    const isAhead = partsOf(shape).some((part) => this.looksAhead(part));
    const lengths = this.tuples(shape, (item, suffix) => this.annotation(item) + suffix)
      .map((text) => isAhead ? literal(text) : text);
    return unionOf(shape.rest === undefined ? lengths : lengths.with(-1, annotated(lengths.at(-1)!, "_Rest()")));
  }

  /**
   * Returns a union's annotation. Among objects, Pydantic picks the one that declares the most of a value's properties,
   * as the service does.
   */
  #union({ variants, mapTests }: UnionShape): string {
    const shapes = variants.map(({ shape }) => shape);
    const spelled = (members: Shape[]): string[] => members.map((shape) => this.quoted(shape));
    const tag = mapTests.find(({ at }) => shapes.every((shape) => this.#hasTag(shape, at)));
    if (tag !== undefined && tag.literals.every(({ possible }) => possible.length === 1)) {
      return annotated(unionOf(spelled(shapes)), `pydantic.Field(discriminator=${literal(tag.at)})`);
    }
    const converted = CONVERTED.flatMap((kind) => shapes.filter((shape) => shape.kind === kind));
    const plain = unionOf(spelled(shapes.filter((shape) => !converted.includes(shape))));
    if (converted.length === 0) return plain;
    const others = shapes.length - converted.length;
    const first = others === 0 ? [] : [others === 1 ? plain : annotated(plain, 'pydantic.Field(union_mode="smart")')];
    return annotated(unionOf([...first, ...spelled(converted)]), 'pydantic.Field(union_mode="left_to_right")');
  }

  #wholeCheck(union: UnionShape): string[] {
    const entries = [...otherMemberProperties(union)]
      .map(([member, names]) => `${literal(this.names.get(member)!)}: [${names.map(literal).join(", ")}]`);
    return entries.length === 0 ? [] : [`_whole({${entries.join(", ")}})`];
  }

  #hasTag(shape: Shape, property: string): boolean {
    if (shape.kind !== "object") return false;
    const slot = shape.fields.find(({ name }) => name === property);
    return slot?.shape.kind === "constant" && typeof slot.shape.value === "string" && !slot.isOptional &&
      this.#attributes(shape).get(slot) === property;
  }

  #attributes(shape: ObjectShape): Map<Slot, string> {
    this.#reserved ??= new Set([...MODULE_NAMES, ...BASE_MODEL_NAMES, ...this.names.values()]);
    return attributeNames(shape, this.#reserved);
  }

  #model(shape: ObjectShape, name: string): string {
    const attributes = this.#attributes(shape);
    const hidden = new Set(attributes.values());
    const eitherWay = shape.fields.filter((slot) => slot.isOptional && takesNil(slot.shape));
    const body = indented(
      INDENT,
      docstring(shape.doc),
      shape.index && [
        'model_config = pydantic.ConfigDict(extra="allow")',
        `__pydantic_extra__: ${this.quoted(recordOf(shape.index), "", hidden)} = pydantic.Field(init=False)`,
      ],
      shape.fields.map((slot) => this.#field(slot, attributes.get(slot)!, hidden)),
      countCheck(shape),
      eitherWay.length > 0 && [
        "",
        '@pydantic.model_serializer(mode="wrap")',
        "def _write(self, write: pydantic.SerializerFunctionWrapHandler) -> Any:",
        indented(
          INDENT,
          listed(
            "return _without_unset(",
            [
              "self",
              "write(self)",
              ...eitherWay.map((slot) => literal(attributes.get(slot)!)),
            ],
            ")",
            2,
          ),
        ),
      ],
    );
    return lines(`class ${name}(_Model):`, body.length === 0 ? `${INDENT}pass` : body);
  }

  /**
   * Generates a field, with None for an absent property. It avoids `alias`, with which type checkers would require that
   * name in constructor calls.
   */
  #field({ name, shape, isOptional, doc }: Slot, attribute: string, hidden: ReadonlySet<string>): Lines {
    const isNoneAbsent = isOptional && !takesNil(shape);
    const settings = [
      ...isOptional ? ["default=None"] : [],
      ...isNoneAbsent ? ["exclude_if=_is_none"] : [],
      ...attribute === name ? [] : [`validation_alias=${literal(name)}`, `serialization_alias=${literal(name)}`],
    ];
    const head = `${attribute}: ${this.quoted(shape, isNoneAbsent ? " | None" : "", hidden)}`;
    return [settings.length === 0 ? head : listed(`${head} = pydantic.Field(`, settings, ")", 1), docstring(doc)];
  }
}

/** The validator for `@minProperties` and `@maxProperties`. */
function countCheck({ source }: ObjectShape): Lines {
  const { minProperties = 0, maxProperties } = source?.kind === "object" && source.checks || {};
  return (minProperties > 0 || maxProperties !== undefined) && [
    "",
    '@pydantic.model_validator(mode="after")',
    "def _count(self) -> _typing.Self:",
    `${INDENT}_count_properties(self, ${minProperties}, ${maxProperties ?? "_math.inf"})`,
    `${INDENT}return self`,
  ];
}

function unionOf(members: readonly string[]): string {
  const distinct = [...new Set(members)];
  return distinct.length === 1 ? distinct[0]! : listed("Union[", distinct, "]");
}

/** Returns the union members for these literals. `Literal` accepts no floats, and JSON encodes a bigint as a string. */
function literalTypes(values: readonly Literal[]): string[] {
  const { plain, bigints, fractions = [] } = Object.groupBy(
    values,
    (value) => typeof value === "bigint" ? "bigints" : isFraction(value) ? "fractions" : "plain",
  );
  const exactly = (some: Literal[]): string => `Literal[${some.map(literal).join(", ")}]`;
  // Add an exact type check for the literals 0, 1, False and True, because `Literal` treats 1 as True and 0 as False.
  const uncoerced = (some: Literal[]): string[] => {
    const bits = some.filter((value) => typeof value !== "string" && [0, 1].includes(Number(value)));
    return bits.length === 0 ? [] : [`_same_type(${bits.map(literal).join(", ")})`];
  };
  return [
    ...plain ? [annotated(exactly(plain), ...uncoerced(plain))] : [],
    ...fractions.map((value) => annotated("pydantic.StrictFloat", `_exactly(${value})`)),
    ...bigints ? [annotated(exactly(bigints), ...uncoerced(bigints), "_FROM_DIGITS", "_TO_DIGITS")] : [],
  ];
}
