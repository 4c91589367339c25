import { CellError, jsonText } from "../../../base/mod.ts";
import {
  type Doc,
  isTextKey,
  type Lines,
  type ListShape,
  type Literal,
  type MapShape,
  Scope,
  type Shape,
  type Slot,
  type UnionShape,
} from "../../model/mod.ts";
import { block, documented, quoted } from "../c_syntax.ts";
import { type CTypes, isUnit } from "../c_types.ts";

/** The bounds of the values that the schema does not bound. */
export interface EmbeddedBounds {
  /** The bytes of a string or of a `Uint8Array`. */
  readonly maxLength: number;
  /** The items of a list or of a map. */
  readonly maxItems: number;
}

/** The bounds without options. */
export const DEFAULT_BOUNDS: EmbeddedBounds = { maxLength: 64, maxItems: 8 };

/** The largest C value, since the runtime's tables have offsets of 16 bits. */
export const VALUE_BYTES_MAX = 65_535;
/** The deepest nesting of a type. The runtime needs stack for each level. */
const DEPTH_MAX = 16;
/** A schema counts a string's UTF-16 code units, and one of them takes up to three bytes in UTF-8. */
const BYTES_PER_CODE_UNIT = 3;
/** The size and the alignment of the widest scalar. */
const WORD_BYTES = 8;

/** A C type of a fixed size. */
export interface BoundedType {
  readonly name: string;
  /** The type's part in the name of a list of it. */
  readonly words: string;
  /** The address of the type's table. */
  readonly table: string;
  /** An upper bound of the type's size. */
  readonly bytes: number;
  readonly depth: number;
}

/** A row of a table: the runtime's `cell_mcu__field`. */
export interface Field {
  readonly json?: string | undefined;
  readonly type?: BoundedType;
  readonly offset?: string | undefined;
  readonly flag?: string | undefined;
}

/** Declares C types of fixed sizes for shapes, and the tables that describe them to the runtime. */
export class BoundedTypes {
  /** The typedefs, each after those that it uses. */
  readonly declarations: Lines[] = [];
  readonly tables: Lines[] = [];
  readonly #known = new Map<Shape | string, BoundedType>();
  readonly #open = new Set<Shape>();

  constructor(private readonly names: CTypes, private readonly bounds: EmbeddedBounds) {}

  /** Returns a shape's C type. Throws FAILED_PRECONDITION, which names `place`, if the shape has no bound. */
  of(shape: Shape, place: string): BoundedType {
    if (this.#open.has(shape)) throw refusal(shape, place, "it contains itself, so its size has no bound");
    const tooDeep = `it is nested deeper than ${DEPTH_MAX} levels`;
    if (this.#open.size > DEPTH_MAX) throw refusal(shape, place, tooDeep);
    this.#open.add(shape);
    const type = this.#known.get(shape) ?? this.#build(shape, place);
    this.#open.delete(shape);
    if (this.#open.size + type.depth > DEPTH_MAX) throw refusal(shape, place, tooDeep);
    if (type.bytes > VALUE_BYTES_MAX) {
      const advice = "Lower its @maxLength or @maxItems, or --max-length or --max-items";
      throw refusal(shape, place, `it may take ${type.bytes} bytes, and the limit is ${VALUE_BYTES_MAX}. ${advice}`);
    }
    this.#known.set(shape, type);
    return type;
  }

  /** Declares an array of fields, and returns its name. */
  fields(rows: readonly Field[]): string {
    if (rows.length === 0) return "NULL";
    const name = `${this.names.prefix}__fields_${this.tables.length}`;
    const code = rows.map(({ json, type, offset = "0", flag = "0" }) =>
      `{${json === undefined ? "NULL" : quoted(json)}, ${type?.table ?? "NULL"}, ${offset}, ${flag}},`
    );
    this.tables.push(block(`static const cell_mcu__field ${name}[] =`, code, "};"));
    return name;
  }

  #table(kind: string, size: string, count: number, rows: readonly Field[] = []): string {
    const fields = this.fields(rows);
    const name = `${this.names.prefix}__type_${this.tables.length}`;
    this.tables.push(`static const cell_mcu__type ${name} = {CELL_MCU__${kind}, ${size}, ${count}, ${fields}};`);
    return `&${name}`;
  }

  /** Makes a type that has no name in the schema, once for each `key`. */

  #struct(key: unknown, words: string, body: Lines, doc?: Doc): string {
    const name = this.names.typeName(key, words);
    this.declarations.push(["", doc && documented(doc), block(`typedef struct ${name}`, body, `} ${name};`)]);
    return name;
  }

  #build(shape: Shape, place: string): BoundedType {
    switch (shape.kind) {
      case "unknown":
        throw refusal(shape, place, "its size has no bound. Declare a type for it");
      case "recursive":
        throw refusal(shape, place, "it contains itself, so its size has no bound");
      case "nil":
      case "constant":
        return this.#literals("char", shape.text, [shape.kind === "constant" ? shape.value : null]);
      case "boolean":
        return this.#literals("bool", "boolean", [false, true]);
      case "enum": {
        const name = this.#enum(this.names.typeName(shape, shape.name), shape, shape.members, shape.doc);
        return this.#literals(name, shape.name, shape.members.map(({ value }) => value));
      }
      case "string":
      case "bytes":
        return this.#text(shape);
      case "list":
        return this.#list("LIST", this.of(shape.items, `${place}[]`), shape);
      case "map":
        return this.#map(shape, place);
      case "nullable":
        return this.#nullable(this.of(shape.of, place));
      case "object":
      case "tuple":
        if ("index" in shape || "rest" in shape) {
          throw refusal(
            shape,
            place,
            "it has further members beside its declared ones. Give them a member of their own",
          );
        }
        return this.#fieldsOf(shape, shape.name, shape.kind, shape.fields, place, shape.doc);
      case "union":
        return this.#union(shape, place);
      default:
        return this.#number(shape.kind);
    }
  }

  #number(kind: string): BoundedType {
    const integer = /^[iu]\d/.test(kind) ? `${kind.replace("i", "int").replace("u", "uint")}_t` : "int64_t";
    const name = kind === "f32" ? "float" : kind === "f64" ? "double" : integer;
    const table = kind === "date" ? "DATE" : kind[0] === "f" ? "FLOAT" : kind[0] === "u" ? "UNSIGNED" : "SIGNED";
    const bytes = Number(/\d+/.exec(kind)?.[0] ?? 64) / 8;
    return this.#known.getOrInsertComputed(
      kind,
      () => ({ name, words: kind, table: this.#table(table, `sizeof(${name})`, 0), bytes, depth: 0 }),
    );
  }

  #literals(name: string, words: string, values: readonly (Literal | null)[]): BoundedType {
    const rows = values.map((value) => ({ json: jsonText(typeof value === "bigint" ? String(value) : value) }));
    const table = this.#table("ENUM", values.length === 1 ? "0" : `sizeof(${name})`, rows.length, rows);
    return { name, words, table, bytes: name === "bool" ? 1 : 4, depth: 0 };
  }

  #enum(name: string, owner: { name: string }, members: readonly { name: string }[], doc?: Doc): string {
    const constants = members.map((member) => `${this.names.constantName(owner, member)},`);
    this.declarations.push(["", doc && documented(doc), block(`typedef enum ${name}`, constants, `} ${name};`)]);
    return name;
  }

  #text(shape: Shape): BoundedType {
    const declared = declaredBound(shape);
    const words = `${shape.kind} ${declared ?? ""}`.trim();
    const isString = shape.kind === "string";
    const capacity = declared === undefined ? this.bounds.maxLength : declared * (isString ? BYTES_PER_CODE_UNIT : 1);
    return this.#known.getOrInsertComputed(words, () => {
      if (isString) {
        const name = this.names.typeName(words, words);
        this.declarations.push(["", `typedef char ${name}[${capacity + 1}];`]);
        return { name, words, table: this.#table("STRING", "0", capacity), bytes: capacity + 1, depth: 0 };
      }
      const name = this.#struct(words, words, ["size_t length;", `uint8_t data[${Math.max(capacity, 1)}];`]);
      const table = this.#table("BYTES", "0", capacity, [{ offset: `offsetof(${name}, data)` }]);
      return { name, words, table, bytes: WORD_BYTES + aligned(capacity), depth: 0 };
    });
  }

  #list(kind: "LIST" | "RECORD", item: BoundedType, shape: ListShape | MapShape): BoundedType {
    const declared = declaredBound(shape);
    const capacity = declared ?? this.bounds.maxItems;
    const words = `${item.words} list ${declared ?? ""}`.trim();
    const key = `${kind} ${item.table} ${declared}`;
    return this.#known.getOrInsertComputed(key, () => {
      const name = this.#struct(key, words, ["size_t count;", `${item.name} items[${Math.max(capacity, 1)}];`]);
      const rows = [{ type: item, offset: `offsetof(${name}, items)` }];
      const table = this.#table(kind, `sizeof(${item.name})`, capacity, rows);
      return { name, words, table, bytes: WORD_BYTES + aligned(capacity * item.bytes), depth: item.depth + 1 };
    });
  }

  #map(shape: MapShape, place: string): BoundedType {
    const parts = [this.of(shape.key, `${place}.key`), this.of(shape.value, `${place}.value`)];
    const slots = (["key", "value"] as const)
      .map((name): Slot => ({ name, shape: shape[name], doc: { lines: [] }, isOptional: false, isIndirect: false }));
    const key = `entry ${parts.map(({ table }) => table)}`;
    const words = `${parts.map((part) => part.words).join(" ")} entry`;
    const entry = this.#known.getOrInsertComputed(key, () => this.#fieldsOf(key, words, "tuple", slots, place));
    return this.#list(isTextKey(shape.key) ? "RECORD" : "LIST", entry, shape);
  }

  #nullable(value: BoundedType): BoundedType {
    const key = `nullable ${value.table}`;
    const words = `${value.words} or null`;
    return this.#known.getOrInsertComputed(key, () => {
      const name = this.#struct(key, words, ["bool has_value;", `${value.name} value;`]);
      const table = this.#table("NULLABLE", "0", 1, [{ type: value, offset: `offsetof(${name}, value)` }]);
      return { name, words, table, bytes: WORD_BYTES + aligned(value.bytes), depth: value.depth + 1 };
    });
  }

  #fieldsOf(
    key: unknown,
    words: string,
    kind: "object" | "tuple",
    slots: readonly Slot[],
    place: string,
    doc?: Doc,
  ): BoundedType {
    const identifiers = this.names.localNames(slots, []);
    const flags = new Scope(new Set(identifiers), this.names.warn);
    const members = slots.map((slot, index) => ({
      slot,
      type: this.of(slot.shape, `${place}.${slot.name}`),
      value: isUnit(slot.shape) ? undefined : identifiers[index],
      has: slot.isOptional ? flags.claim(`has_${identifiers[index]!.replace(/_$/, "")}`) : undefined,
    }));
    const body = members.filter(({ has, value }) => has ?? value).map(({ slot, type, value, has }) => [
      documented(slot.doc),
      has && `bool ${has};`,
      value && `${type.name} ${value};`,
    ]);
    // C does not allow a struct without members.
    const name = this.#struct(key, words, body.length > 0 ? body : "char unused;", doc);
    const rows = members.map(({ slot, type, value, has }) => ({
      json: kind === "object" ? jsonText(slot.name) : undefined,
      type,
      offset: value && `offsetof(${name}, ${value})`,
      flag: has && `1 + offsetof(${name}, ${has})`,
    }));
    const bytes = members.reduce((sum, { type, has }) => sum + aligned(type.bytes) + (has ? WORD_BYTES : 0), 0);
    const table = this.#table(kind.toUpperCase(), "0", rows.length, rows);
    return { name, words, table, bytes: Math.max(bytes, 1), depth: depthAround(rows.map(({ type }) => type)) };
  }

  #union(shape: UnionShape, place: string): BoundedType {
    if (isAmbiguous(shape)) throw refusal(shape, place, "its members look alike in JSON. Use objects with a tag");
    const variants = shape.variants.toSorted((one, other) => precedence(one.shape) - precedence(other.shape));
    const types = variants.map((variant) => this.of(variant.shape, place));
    const members = this.names.localNames(variants, []);
    const kind = this.#enum(this.names.typeName(`kind ${shape.id}`, `${shape.name} kind`), shape, variants);
    const body = types.map(({ name }, index) => !isUnit(variants[index]!.shape) && `${name} ${members[index]};`);
    const name = this.#struct(shape, shape.name, [`${kind} kind;`, block("union", body, "} as;")], shape.doc);
    const rows = types.map((type) => ({ type, offset: `offsetof(${name}, as)` }));
    const table = this.#table("UNION", `sizeof(${kind})`, rows.length, rows);
    const bytes = WORD_BYTES + aligned(Math.max(...types.map((type) => type.bytes)));
    return { name, words: shape.name, table, bytes, depth: depthAround(types) };
  }
}

function refusal(shape: Shape, place: string, why: string): CellError {
  const where = jsonText(place);
  return new CellError("FAILED_PRECONDITION", `an embedded client cannot hold ${shape.text} at ${where}: ${why}`);
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / WORD_BYTES) * WORD_BYTES;
}

function depthAround(parts: readonly BoundedType[]): number {
  return 1 + Math.max(0, ...parts.map(({ depth }) => depth));
}

/** The lowest of the schema's bounds on a shape's length, or undefined if it has none. */
function declaredBound({ source }: Shape): number | undefined {
  const limits = [source, source !== undefined && "checks" in source ? source.checks : undefined]
    .flatMap((part) => Object.entries(part ?? {}))
    .filter(([name]) => ["maxLength", "maxItems", "maxProperties"].includes(name))
    .map(([, limit]) => Number(limit));
  return limits.length === 0 ? undefined : Math.min(...limits);
}

/** The runtime tries variants in order. A string takes any literal, and a number takes the string "NaN". */
function precedence({ kind }: Shape): number {
  return kind === "constant" ? 0 : kind === "string" ? 1 : 2;
}

/** Whether two variants have one form in JSON. The client receives a date as a string, and sends it as a number. */
function isAmbiguous({ variants }: UnionShape): boolean {
  const count = (kinds: RegExp): number => variants.filter(({ shape }) => kinds.test(shape.kind)).length;
  const strings = Math.min(count(/^string$/), 1) + count(/^(?:bytes|date|bigint|[iu]64)$/);
  return strings > 1 || (count(/^date$/) > 0 && count(/^[fiu]\d+$/) > 0);
}
