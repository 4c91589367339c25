import { type JsonSchema, JsonSchemas } from "../../codegen/json_schema/mod.ts";
import { type Definitions, resolve, type Type, unionMembers, unionPlan } from "../../schema/mod.ts";
import { withUsableEnums } from "./generator_enums.ts";
import { listCycleRefs } from "./list_cycles.ts";

/** JSON Schema as generators of clients need it, for types that have passed `nameUnionMembers`. */
export class ComponentSchemas extends JsonSchemas {
  readonly #names: ReadonlyMap<Type, string>;
  readonly #listCycleRefs: ReadonlySet<Type>;

  constructor(service: string, types: Definitions) {
    super(types, "#/components/schemas/", `${service}.`);
    this.#names = new Map(Object.entries(types).map(([name, { type }]) => [type, name]));
    this.#listCycleRefs = listCycleRefs(types);
  }

  override of(type: Type): JsonSchema {
    // Client generators cannot resolve a reference by which a list contains itself. Hide it in `then`, which they
    // ignore and validators obey.
    if (this.#listCycleRefs.has(type)) return { if: {}, then: super.of(type) };
    // Generators require an item type even for the empty tuple.
    if (type.kind === "tuple" && type.items.length === 0 && !type.rest) return { ...super.of(type), items: {} };
    return type.kind === "union" ? this.#tagged(type) ?? withUsableEnums(super.of(type)) : super.of(type);
  }

  /** The union with a discriminator; undefined unless all tags are strings, which OpenAPI requires. */
  #tagged(union: Extract<Type, { kind: "union" }>): JsonSchema | undefined {
    const { objects } = unionPlan(union, this.types);
    if (objects === undefined || objects.members.some(({ values }) => values.some((tag) => typeof tag !== "string"))) {
      return undefined;
    }
    // Add a discriminator only if two or more members contain objects. In `Shape | null`, it belongs to `Shape` itself.
    if (union.members.filter((member) => this.#hasObject(member)).length < 2) return undefined;
    const refOf = (type: Type): JsonSchema => this.of({ kind: "ref", name: this.#names.get(type)! });
    const mapping = objects.members.flatMap(({ type, values }) => values.map((tag) => [tag, refOf(type)["$ref"]]));
    const tagged = {
      oneOf: objects.members.map(({ type }) => refOf(type)),
      discriminator: { propertyName: objects.property, mapping: Object.fromEntries(mapping) },
    };
    const members = union.members.flatMap((member) => this.#withoutObjects(member));
    return members.length === 0 ? tagged : { anyOf: [tagged, this.of({ kind: "union", members })] };
  }

  #hasObject(type: Type): boolean {
    return unionMembers({ kind: "union", members: [type] }, this.types).some(({ kind }) => kind === "object");
  }

  #withoutObjects(type: Type): Type[] {
    if (!this.#hasObject(type)) return [type];
    const resolved = resolve(type, this.types);
    return resolved.kind === "union" ? resolved.members.flatMap((member) => this.#withoutObjects(member)) : [];
  }
}
