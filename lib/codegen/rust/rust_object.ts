import { type Lines, lines, type Literal, type ObjectShape, type Slot } from "../model/mod.ts";
import { block, documented, literalCode, quoted } from "./rust_syntax.ts";
import type { RustTypes } from "./rust_types.ts";

/**
 * Returns the value of a required property that can have only one value, or else undefined. Such a property gets no
 * field in the Rust struct.
 */
function fixedValue({ shape, isOptional }: Slot): Literal | null | undefined {
  return isOptional ? undefined : shape.kind === "constant" ? shape.value : shape.kind === "nil" ? null : undefined;
}

/** The field that carries a newer release's fields. No property's identifier begins with an underscore. */
const CARRIED = "_carried";

/** The code for an object, as a struct or as a variant of an enum. Its properties are bound to `p0`, `p1` and so on. */
export class RustObject {
  /** The fields, with the variable that each is bound to. `slot` is undefined for the undeclared properties. */
  readonly #fields: { name: string; variable: string; slot: Slot | undefined }[];

  constructor(private readonly shape: ObjectShape, private readonly types: RustTypes) {
    const kept = shape.fields.map((slot, index) => ({ slot, variable: `p${index}` }))
      .filter(({ slot }) => fixedValue(slot) === undefined);
    const names = types.snakeNames(kept.map(({ slot }) => slot), shape.index === undefined ? [] : ["others"]);
    this.#fields = kept.map((field, index) => ({ ...field, name: names[index]! }));
    if (shape.index !== undefined) this.#fields.push({ name: "others", variable: "others", slot: undefined });
    if (shape.isCarrier) this.#fields.push({ name: CARRIED, variable: CARRIED, slot: undefined });
  }

  get isEmpty(): boolean {
    return this.#fields.length === 0;
  }

  /** The declarations of the fields. */
  fields(visibility: "pub " | ""): Lines {
    return this.#fields.map(({ name, slot }) =>
      name === CARRIED
        ? [
          "/// Takes the fields of a newer release back to the service. `Default::default()` in a new value.",
          `${visibility}${name}: rt::Carried,`,
        ]
        : slot === undefined
        ? [
          "/// All further properties.",
          `${visibility}${name}: BTreeMap<String, ${this.types.type(this.shape.index!)}>,`,
        ]
        : [documented(slot.doc), `${visibility}${name}: ${this.types.slotType(slot)},`]
    );
  }

  /** Returns a Rust pattern that destructures the struct or variant `path` into one variable for each field. */
  pattern(path: string): string {
    const bindings = this.#fields.map(({ name, variable }) => name === variable ? name : `${name}: ${variable}`);
    return this.isEmpty ? `${path} {}` : `${path} { ${bindings.join(", ")} }`;
  }

  /** Returns an expression that encodes the fields bound by `pattern`. */
  write(): string {
    const { fields, index } = this.shape;
    const statements = fields.map((slot, at) => {
      const key = quoted(slot.name);
      const fixed = fixedValue(slot);
      if (fixed !== undefined) return `object.literal(${key}, ${literalCode(fixed)})?;`;
      const codec = this.types.codec(slot.shape, slot.isIndirect);
      return `object.${slot.isOptional ? "optional" : "put"}::<${codec}>(${key}, p${at})?;`;
    });
    if (index !== undefined) {
      const declared = fields.map(({ name }) => quoted(name)).join(", ");
      statements.push(`object.others::<${this.types.codec(index)}>(&[${declared}], others)?;`);
    }
    if (this.shape.isCarrier) statements.push(`object.carried(${CARRIED});`);
    return block("rt::Properties::write(w, |object|", [statements, "Ok(())"], "})");
  }

  /** The body of a function that reads the object. */
  read(path: string): string {
    const { fields, index, text, isCarrier } = this.shape;
    const required = (slot: Slot, variable: string): string =>
      `rt::required(${variable}, ${quoted(slot.name)}, ${quoted(slot.shape.text)})?`;
    const arms = fields.map((slot, at) => {
      const fixed = fixedValue(slot);
      const value = fixed === undefined
        ? `<${this.types.slotReader(slot).codec}>::read(r)`
        : `${literalCode(fixed)}.read(r, ${quoted(slot.shape.text)})`;
      return `${quoted(slot.name)} => rt::keep(&mut p${at}, ${value}),`;
    });
    const other = isCarrier
      ? `_ => rt::carry(r, &mut ${CARRIED}, key),`
      : index === undefined
      ? "_ => rt::skip_other(r),"
      : `_ => rt::keep_other::<${this.types.codec(index)}>(r, &mut others, key),`;
    const values = this.#fields.map(({ name, variable, slot }) => {
      if (slot === undefined) return `${name},`;
      return `${name}: ${slot.isOptional ? variable + this.types.slotReader(slot).suffix : required(slot, variable)},`;
    });
    return lines(
      fields.map((_, at) => `let mut p${at} = None;`),
      index !== undefined && "let mut others = BTreeMap::new();",
      isCarrier && `let mut ${CARRIED} = rt::Carried::default();`,
      block(`rt::read_object(r, ${quoted(text)}, |r, key| match key`, [arms, other], "})?;"),
      fields.map((slot, at) => fixedValue(slot) !== undefined && `${required(slot, `p${at}`)};`),
      this.isEmpty ? `Ok(${path} {})` : block(`Ok(${path}`, values, "})"),
    );
  }
}
