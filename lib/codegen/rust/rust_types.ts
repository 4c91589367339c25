import {
  type ConstantShape,
  type Declaration,
  type Declarations,
  type Lines,
  literalName,
  partsOf,
  pascalCase,
  Scope,
  type Shape,
  type Slot,
  snakeCase,
  takesNil,
  type TupleShape,
} from "../model/mod.ts";
import { KEYWORDS } from "./rust_syntax.ts";

/** The reserved type names: the runtime's exports, and the prelude names that generated code and its users need. */
const TAKEN_TYPES = ("Call CellError ClientOptions Code Stream Value BTreeMap Box Default Duration Err IntoIterator " +
  "Clone Copy Drop From Into Iterator None Ok Option Result Self Send Some String Sync SystemTime Vec METHODS SERVICE")
  .split(" ");

/**
 * The maximum length of a native Rust tuple. The standard library implements comparison and `Debug` only up to this
 * length.
 */
const TUPLE_LENGTH_MAX = 12;

const SCALAR_TYPES: Readonly<Record<string, string>> = {
  unknown: "Value",
  nil: "()",
  boolean: "bool",
  string: "String",
  bytes: "Vec<u8>",
  date: "SystemTime",
  bigint: "i128",
};

/** A shape that has a name in Rust. A constant is a struct without fields. */
export type NamedShape = Declaration | ConstantShape;

/** The generated Rust code for one named type: its declaration and its codec. */
export interface RustDeclaration {
  /** The public declaration of the type. */
  readonly type: string;
  /** The Rust bodies of `Codec::write(w, value)` and `Codec::read(r)`. */
  readonly write: Lines;
  readonly read: Lines;
  /** Further items that only the codec needs. */
  readonly support?: Lines;
}

/** Assigns Rust types to a model's shapes. It records which named types are used, and only those are declared. */
export class RustTypes {
  readonly clientName: string;
  /** The shapes to declare. It grows while their declarations are written. */
  readonly used = new Set<NamedShape>();
  /**
   * The names of the tuple structs, which no parameter may have. A type and a parameter can get the same name in a
   * writing system without capital letters, such as Chinese.
   */
  readonly constructors: string[] = [];
  readonly #scope: Scope;
  readonly #names = new Map<NamedShape, string>();
  readonly #aliases = new Map<TupleShape, boolean>();
  readonly #withDefault = new Set<Declaration>();

  constructor(private readonly model: Declarations, private readonly warn: (message: string) => void) {
    this.clientName = `${pascalCase(model.name)}Client`;
    this.#scope = new Scope(new Set([...TAKEN_TYPES, this.clientName]), warn);
    for (const shape of model.declarations.filter((shape) => this.isNamedInSource(shape))) {
      const name = this.name(shape);
      if ((shape.kind === "tuple" || shape.kind === "recursive") && name === snakeCase(name)) {
        this.constructors.push(name);
      }
    }
    for (const shape of model.buildOrder) {
      const slots = shape.kind === "object" || shape.kind === "tuple" ? shape.fields : undefined;
      if (shape.kind === "recursive" || slots?.every((slot) => slot.isOptional || this.hasDefault(slot.shape))) {
        this.#withDefault.add(shape);
      }
    }
  }

  isNamedInSource(shape: Declaration): boolean {
    return Object.hasOwn(this.model.schema.types, shape.name);
  }

  name(shape: NamedShape): string {
    this.used.add(shape);
    const words = shape.kind === "constant" ? `literal ${literalName(shape.value)}` : shape.name;
    return this.#names.getOrInsertComputed(shape, () => this.#scope.claim(pascalCase(words), words));
  }

  /** Returns unique identifiers for fields, parameters or methods. */
  snakeNames(named: readonly { name: string }[], taken: readonly string[] = []): string[] {
    const scope = new Scope(new Set([...KEYWORDS, ...taken]), this.warn);
    return named.map(({ name }) => scope.claim(snakeCase(name), name));
  }

  /** Returns unique identifiers for the variants of an enum. */
  variantNames(named: readonly { name: string }[]): string[] {
    const scope = new Scope(KEYWORDS, this.warn);
    return named.map(({ name }) => scope.claim(pascalCase(name), name));
  }

  /** Returns the Rust type of a shape. */
  type(shape: Shape, isIndirect = false): string {
    if (shape.kind === "nullable") return `Option<${this.type(shape.of, isIndirect)}>`;
    if (isIndirect) return `Box<${this.type(shape)}>`;
    if (shape.kind === "list") return `Vec<${this.type(shape.items)}>`;
    if (shape.kind === "map") {
      const parts = `${this.type(shape.key)}, ${this.type(shape.value)}`;
      return isOrdered(shape.key) ? `BTreeMap<${parts}>` : `Vec<(${parts})>`;
    }
    return "name" in shape || shape.kind === "constant" ? this.name(shape) : SCALAR_TYPES[shape.kind] ?? shape.kind;
  }

  /** The type that implements the runtime's `Codec` for a shape. Mostly it is the type of its values. */
  codec(shape: Shape, isIndirect = false): string {
    if (shape.kind === "nullable") return `rt::Nullable<${this.codec(shape.of, isIndirect)}>`;
    if (isIndirect) return `Box<${this.codec(shape)}>`;
    if (shape.kind === "bytes") return "rt::Bytes";
    if (shape.kind === "list") return `Vec<${this.codec(shape.items)}>`;
    if (shape.kind === "map") {
      const key = shape.isRecord ? "rt::Key" : this.codec(shape.key);
      return `${isOrdered(shape.key) ? "BTreeMap" : "rt::Pairs"}<${key}, ${this.codec(shape.value)}>`;
    }
    return shape.kind === "tuple" && this.isAlias(shape) ? `_${this.name(shape)}` : this.type(shape);
  }

  slotType({ shape, isOptional, isIndirect }: Slot): string {
    return isOptional ? `Option<${this.type(shape, isIndirect)}>` : this.type(shape, isIndirect);
  }

  /**
   * Returns the Rust codec that reads a property or tuple element, and the code to append to an `Option` of its result
   * to get the field's value.
   */
  slotReader({ shape, isOptional, isIndirect }: Slot): { codec: string; suffix: string } {
    const codec = this.codec(shape, isIndirect);
    const isNilAbsent = isOptional && !takesNil(shape);
    return isNilAbsent ? { codec: `rt::Nullable<${codec}>`, suffix: ".flatten()" } : { codec, suffix: "" };
  }

  /**
   * Whether a tuple is declared as an alias of a native Rust tuple. An alias cannot be recursive, so other tuples are
   * tuple structs.
   */
  isAlias(tuple: TupleShape): boolean {
    return this.#aliases.getOrInsertComputed(tuple, () => {
      const reached = new Set(unnamedParts(tuple));
      for (const shape of reached) for (const part of unnamedParts(shape)) reached.add(part);
      return unnamedParts(tuple).length <= TUPLE_LENGTH_MAX && !reached.has(tuple);
    });
  }

  hasDefault(shape: Shape): boolean {
    return "name" in shape ? this.#withDefault.has(shape) : shape.kind !== "date";
  }
}

/** Returns the shapes that are written inline in a shape's Rust type, assuming that tuples are aliases. */
function unnamedParts(shape: Shape): Shape[] {
  return shape.kind === "tuple" || !("name" in shape) ? partsOf(shape) : [];
}

/** Whether the type of a shape implements `Ord`, as the key of a `BTreeMap` must. */
export function isOrdered(shape: Shape): boolean {
  if (shape.kind === "union") return shape.variants.every((variant) => isOrdered(variant.shape));
  return /^(?:[iu]\d+|bigint|boolean|string|constant|enum)$/.test(shape.kind);
}

/** Whether the type of a shape is `Copy` and small, so that methods take it by value. */
export function isCopied(shape: Shape): boolean {
  return /^(?:[iuf]\d+|bigint|boolean|date|nil|constant|enum)$/.test(shape.kind);
}
