import {
  type Declaration,
  type Declarations,
  type Lines,
  lines,
  type ListShape,
  literalText,
  type MapShape,
  recordOf,
  type Shape,
  type UnionShape,
} from "../model/mod.ts";
import { block, documented } from "./c_syntax.ts";
import { type CTypes, isUnit, listOf, type Member, nullableSlot } from "./c_types.ts";

/** The member that points to a newer release's fields. No property's identifier has two underscores in a row. */
export const CARRIED = "cell__carried";

/** The members of a struct for an object, a tuple or a nullable value. */
export interface StructLayout {
  readonly members: readonly Member[];
  /** The member that holds an object's undeclared properties, or a tuple's rest elements. */
  readonly others?: { readonly name: string; readonly shape: Shape };
}

/** Returns the struct layout of an object, a tuple or a nullable shape. */
export function structLayout(
  shape: Extract<Shape, { kind: "object" | "tuple" | "nullable" }>,
  types: CTypes,
): StructLayout {
  if (shape.kind === "nullable") return { members: types.members([nullableSlot(shape)], []) };
  const others = shape.kind === "object"
    ? shape.index && { name: "others", shape: recordOf(shape.index) }
    : shape.rest && { name: "rest", shape: listOf(shape.rest) };
  return others
    ? { members: types.members(shape.fields, [others.name]), others }
    : { members: types.members(shape.fields, []) };
}

/** The member of the C union for each variant; undefined for a literal. */
export function variantMembers({ variants }: UnionShape, types: CTypes): (string | undefined)[] {
  return types.localNames(variants, ["kind"]).map((name, index) => isUnit(variants[index]!.shape) ? undefined : name);
}

/** Returns the name of a union's tag enum. */
export function kindType(shape: UnionShape, types: CTypes): string {
  return types.typeName(`kind ${shape.id}`, `${shape.name} kind`);
}

/**
 * Generates all type declarations, each after the types that it contains by value; lists and maps hold only pointers.
 * Call it last, because it declares the containers that were requested from `types`.
 */
export function typeDeclarations(model: Declarations, types: CTypes): Lines {
  const enums = model.declarations.flatMap((shape) => enumCode(shape, types) ?? []);
  const named = model.buildOrder.flatMap((shape) =>
    shape.kind === "enum" ? [] : [{ name: types.type(shape), shape, body: structBody(shape, types), doc: shape.doc }]
  );
  const maps = named.flatMap(({ shape }) => shape.kind === "recursive" && shape.of.kind === "map" ? [shape.of] : []);
  const collections: Struct[] = [];
  const nullables: Struct[] = [];
  for (const { name, shape } of types.containers.values()) {
    (shape.kind === "nullable" ? nullables : collections).push({ name, body: structBody(shape, types) });
    if (shape.kind === "map") maps.push(shape);
  }
  const entries = [...new Map(maps.map((map) => [types.entryType(map), map]))]
    .map(([name, { key, value }]) => ({ name, body: [`${types.type(key)} key;`, `${types.type(value)} value;`] }));
  const structs: Struct[] = [...collections, ...named, ...nullables, ...entries];
  return [
    structs.length > 0 && ["", structs.map(({ name }) => `typedef struct ${name} ${name};`)],
    enums.map((code) => ["", code]),
    // Give an empty struct a dummy member, because C does not allow a struct without members.
    structs.map((
      { name, body, doc },
    ) => ["", doc && documented(doc), block(`struct ${name}`, lines(body) || "cell_unit unused;", "};")]),
  ];
}

interface Struct {
  readonly name: string;
  readonly body: Lines;
  readonly doc?: Declaration["doc"];
}

function enumCode(shape: Declaration, types: CTypes): string | undefined {
  const typedef = (name: string, constants: Lines): string => block(`typedef enum ${name}`, constants, `} ${name};`);
  if (shape.kind === "union") {
    return typedef(kindType(shape, types), shape.variants.map((variant) => `${types.constantName(shape, variant)},`));
  }
  if (shape.kind !== "enum") return undefined;
  const constants = shape.members.map((member) =>
    `${types.constantName(shape, member)}, ${
      lines(documented({ lines: [literalText(member.value)] })).replace("/**", "/**<")
    }`
  );
  return lines(documented(shape.doc), typedef(types.type(shape), constants));
}

function structBody(shape: Shape, types: CTypes): Lines {
  switch (shape.kind) {
    case "list":
    case "map":
      return collectionBody(shape, types);
    case "recursive":
      return collectionBody(shape.of, types);
    case "union": {
      const members = variantMembers(shape, types)
        .map((name, index) => name && `${types.type(shape.variants[index]!.shape)} ${name};`);
      return [`${kindType(shape, types)} kind;`, block("union", members, "};")];
    }
    case "object":
    case "tuple":
    case "nullable": {
      const { members, others } = structLayout(shape, types);
      return [
        members.map((member) => memberCode(member, types)),
        others && `${types.type(others.shape)} ${others.name};`,
        shape.kind === "object" && shape.isCarrier && [
          "/** Takes the fields of a newer release back to the service, until its result is freed. NULL in a new value. */",
          `const void *${CARRIED};`,
        ],
      ];
    }
    default:
      return [];
  }
}

function collectionBody(shape: ListShape | MapShape, types: CTypes): Lines {
  const pointer = shape.kind === "list" ? `${types.type(shape.items)} *items` : `${types.entryType(shape)} *entries`;
  return [`const ${pointer};`, "size_t count;"];
}

function memberCode({ slot, shape, value, has, isNull }: Member, types: CTypes): Lines {
  const members = [
    has && `bool ${has};`,
    isNull && `bool ${isNull};`,
    value && (slot.isIndirect ? `const ${types.type(shape)} *${value};` : `${types.type(shape)} ${value};`),
  ];
  return lines(members) !== "" && [documented(slot.doc), members];
}
