import {
  type Annotations,
  type Definitions,
  nilMeaning,
  resolve,
  type ResolvedType,
  type Type,
  type TypeOf,
  typeText,
  unionMembers,
  unionPlan,
} from "../../schema/mod.ts";
import { docOf } from "./doc_comments.ts";
import type { Declaration, ListShape, MapShape, ObjectShape, ScalarKind, Shape, Slot } from "./intermediate_model.ts";
import { alternativesText, literalText, unionTable } from "./union_decision_table.ts";
import { literalName, literalOf, variantNames } from "./variant_names.ts";

type Collection = TypeOf<"array" | "set" | "map" | "object">;
type Without<Whole, Keys extends PropertyKey> = Whole extends unknown ? Omit<Whole, Keys> : never;

const SCALAR_TEXTS: { readonly [Kind in ScalarKind]?: string } = {
  nil: "null",
  f64: "number",
  bytes: "Uint8Array",
  date: "Date",
};

/**
 * Whether the generators' model includes constraints such as `@minLength`. With "dropped", types that differ only in
 * constraints share one shape. With "kept", each gets its own shape, whose `source` has the constraints.
 */
export type Constraints = "dropped" | "kept";

/** Converts a schema's types to shapes, creating each shape only once. */
export class ShapeTable {
  readonly shapes: Shape[] = [];
  readonly #keepsConstraints: boolean;
  readonly #sourceNames = new Map<Type, string>();
  /** A cache of shapes. Unnamed shapes are keyed by their parts, and declarations by their type. */
  readonly #known = new Map<string | Type, Shape>();
  /** A queue of tasks that complete declarations. Recursion would overflow the stack on a long chain of types. */
  readonly #unfinished: (() => void)[] = [];
  readonly #named: Declaration[] = [];
  readonly #unnamed: Declaration[] = [];

  constructor(private readonly definitions: Definitions, constraints: Constraints = "dropped") {
    this.#keepsConstraints = constraints === "kept";
    for (const [name, { type }] of Object.entries(definitions)) this.#sourceNames.set(type, name);
  }

  /** Completes all declarations and returns them, those with a name in the source first. */
  finish(): Declaration[] {
    for (const complete of this.#unfinished) complete();
    return [...this.#named, ...this.#unnamed];
  }

  /**
   * Creates a `Slot`: the name, shape and documentation of one property, element or parameter. If its type is
   * anonymous, the generated type is named after `place`.
   */
  slot(name: string, about: Annotations & { doc?: string; type: Type; optional?: true }, place: string): Slot {
    const isOptional = about.optional === true;
    const shape = this.shapeOf(about.type, place);
    const isOnlyAbsent = isOptional && shape.kind === "nullable" &&
      nilMeaning(about.type, this.definitions) !== "null";
    const doc = docOf(about, resolve(about.type, this.definitions));
    return { name, doc, shape: isOnlyAbsent ? shape.of : shape, isOptional, isIndirect: false };
  }

  /** The shape of a type. Its declarations are complete after `finish`. */
  shapeOf(written: Type, place: string): Shape {
    const type = resolve(written, this.definitions);
    const name = this.#sourceNames.get(type) ?? place;
    switch (type.kind) {
      case "null":
      case "undefined":
        return this.#scalar("nil");
      case "number":
        return this.#scalar(type.format ?? "f64", type);
      case "integer":
      case "bigint":
        return this.#scalar(type.format ?? "bigint", type);
      case "literal":
      case "bigintLiteral": {
        const value = literalOf(type)!;
        return this.#intern(`=${literalText(value)}`, { kind: "constant", value, text: literalText(value) });
      }
      case "array":
      case "set":
      case "map":
        return this.#collectionOrRecursive(type, name);
      case "object":
        return isRecord(type) ? this.#collectionOrRecursive(type, name) : this.objectOf(type, name);
      case "tuple":
        return this.#tuple(type, name);
      case "union":
        return this.#nullable(type, name);
      default:
        return this.#scalar(type.kind, type);
    }
  }

  #scalar(kind: ScalarKind, source?: ResolvedType): Shape {
    return this.#intern(kind, { kind, text: SCALAR_TEXTS[kind] ?? kind }, source);
  }

  #intern(likeness: string | Type, parts: Without<Shape, "id">, source?: ResolvedType): Shape {
    const kept = this.#keepsConstraints && source !== undefined ? { source } : undefined;
    const key = kept !== undefined && typeof likeness === "string" ? likeness + JSON.stringify(source) : likeness;
    let shape = this.#known.get(key);
    if (shape === undefined) {
      this.#known.set(key, shape = { ...parts, ...kept, id: this.shapes.length });
      this.shapes.push(shape);
    }
    return shape;
  }

  #declare<Kind extends Declaration["kind"]>(
    kind: Kind,
    type: ResolvedType,
    name: string,
    parts: () => Omit<Extract<Declaration, { kind: Kind }>, "id" | "text" | "name" | "doc" | "kind">,
  ): Shape {
    const known = this.#known.get(type);
    if (known !== undefined) return known;
    const isNamed = this.#sourceNames.has(type);
    const doc = isNamed ? docOf(this.definitions[name]!, type) : docOf({});
    const text = (isNamed && kind !== "enum" ? name : typeText(type)).toWellFormed();
    const declaration = this.#intern(type, { kind, name, doc, text } as Declaration, type) as Declaration;
    (isNamed ? this.#named : this.#unnamed).push(declaration);
    this.#unfinished.push(() => Object.assign(declaration, parts()));
    return declaration;
  }

  #collectionOrRecursive(type: Collection, name: string): Shape {
    if (!this.#containsItself(type)) return this.#collection(type, name);
    return this.#declare("recursive", type, name, () => ({ of: this.#collection(type, name) }));
  }

  #collection(type: Collection, name: string): ListShape | MapShape {
    if (type.kind === "array" || type.kind === "set") {
      const items = this.shapeOf(type.items, `${name} item`);
      const text = alternativesText([items.text.includes(" | ") ? `(${items.text})[]` : `${items.text}[]`]);
      return this.#intern(`list ${items.id}`, { kind: "list", items, text }, type) as ListShape;
    }
    const isRecord = type.kind === "object";
    const key = isRecord ? this.#scalar("string") : this.shapeOf(type.key, `${name} key`);
    const value = this.shapeOf(contentOf(type)!, `${name} value`);
    const text = alternativesText([`${isRecord ? "Record" : "Map"}<${key.text}, ${value.text}>`]);
    return this.#intern(
      `${type.kind} ${key.id} ${value.id}`,
      { kind: "map", key, value, isRecord, text },
      type,
    ) as MapShape;
  }

  /** Whether the contents of a collection lead back to it through nothing but collections and null. */
  #containsItself(collection: Collection): boolean {
    const seen = new Set<Type>();
    for (let content = contentOf(collection); content !== undefined;) {
      const [only, ...others] = unionMembers(content, this.definitions).filter((member) => !isNil(member));
      if (only === undefined || others.length > 0 || seen.has(only)) return false;
      if (only === collection) return true;
      seen.add(only);
      content = contentOf(only);
    }
    return false;
  }

  /** The declaration of an object, also of one that has only an index signature. */
  objectOf(type: TypeOf<"object">, name: string): ObjectShape {
    return this.#declare("object", type, name, () => {
      const kindOf = (part: Type): Type["kind"] => resolve(part, this.definitions).kind;
      const properties = Object.entries(type.properties)
        // Drop properties such as `deleted?: undefined`, which only distinguish the members of a union.
        .filter(([, property]) =>
          !property.optional || kindOf(property.type) !== "undefined" || type.index !== undefined
        );
      const { tags = [], others = [] } = Object.groupBy(
        properties,
        ([, property]) => !property.optional && kindOf(property.type) === "literal" ? "tags" : "others",
      );
      const fields = [...tags, ...others].map(([key, property]) => this.slot(key, property, `${name} ${key}`));
      return type.index === undefined ? { fields } : { fields, index: this.shapeOf(type.index, `${name} value`) };
    }) as ObjectShape;
  }

  #tuple(type: TypeOf<"tuple">, name: string): Shape {
    return this.#declare("tuple", type, name, () => {
      const fields = type.items.map((item, index) => this.slot(`item${index}`, item, `${name} item${index}`));
      return type.rest === undefined ? { fields } : { fields, rest: this.shapeOf(type.rest, `${name} rest`) };
    });
  }

  #nullable(type: TypeOf<"union">, name: string): Shape {
    const written = type.members.filter((member) => !isNil(resolve(member, this.definitions)));
    // If only one member is neither null nor undefined, use that member's own shape. So `Color | null` refers to the
    // declared type Color, and not to a new union.
    const of = written.length === 1 ? this.shapeOf(written[0]!, name) : this.#union(type, name);
    if (nilMeaning(type, this.definitions) === "none" || of.kind === "nullable" || of.kind === "nil") return of;
    return this.#intern(`nullable ${of.id}`, { kind: "nullable", of, text: alternativesText([of.text, "null"]) });
  }

  /** The shape of a union's members other than null and undefined. */
  #union(type: TypeOf<"union">, name: string): Shape {
    const known = this.#known.get(type);
    if (known !== undefined) return known;
    const plan = unionPlan(type, this.definitions);
    const { members, ...tables } = unionTable(plan, this.#keepsConstraints);
    if (members.length === 0) return this.#scalar("nil");
    if (members.length === 1) return this.shapeOf(members[0]!.type, name);
    const values = members.flatMap((member) => literalOf(member.type) ?? []);
    if (values.length === members.length) {
      const named = values.map((value) => ({ name: literalName(value), value }));
      return this.#declare("enum", type, name, () => ({ members: named }));
    }
    return this.#declare("union", type, name, () => {
      const names = variantNames(members, plan.objects?.property, (member) => this.#sourceNames.get(member));
      const variants = members.map((member, index) => ({
        name: names[index]!,
        shape: this.shapeOf(member.type, `${name} ${names[index]}`),
      }));
      return { variants, ...tables };
    });
  }
}

function isNil({ kind }: ResolvedType): boolean {
  return kind === "null" || kind === "undefined";
}

function isRecord(type: TypeOf<"object">): boolean {
  return type.index !== undefined && Object.keys(type.properties).length === 0;
}

/** The type of a collection's items or values; undefined for any other type. */
function contentOf(type: ResolvedType): Type | undefined {
  if (type.kind === "array" || type.kind === "set") return type.items;
  if (type.kind === "map") return type.value;
  return type.kind === "object" && isRecord(type) ? type.index : undefined;
}
