import { type Definitions, type Method, type Schema, type Type, unionPlan } from "../../schema/mod.ts";

/**
 * The same methods and types, with a definition for each object that is a member of a union. A discriminator can only refer to
 * components, and generators of clients number nameless members, or give up on recursive ones.
 *
 * A name is the union's place and the member's tag: `Filter.and`, or `draw.shape.circle` in a parameter.
 */
export function nameUnionMembers(schema: Schema): { methods: Record<string, Method>; types: Definitions } {
  const added = new Map<string, { type: Type }>();
  const taken = new Set(Object.keys(schema.types).map(lettersOf));
  /** The assigned names, keyed by the JSON of the type, so that equal members share a name. */
  const names = new Map<string, string>();

  function define(member: Type, wanted: string): Type {
    const json = JSON.stringify(member);
    let name = names.get(json);
    if (name === undefined) {
      name = wanted;
      for (let count = 2; taken.has(lettersOf(name)); count++) name = `${wanted}${count}`;
      taken.add(lettersOf(name));
      names.set(json, name);
      const definition = { type: member };
      added.set(name, definition);
      definition.type = visit(member, name);
    }
    return { kind: "ref", name };
  }

  function visitSlots<Slot extends { type: Type }>(slots: Readonly<Record<string, Slot>>, prefix: string) {
    return Object.fromEntries(
      Object.entries(slots).map(([name, slot]) => [name, { ...slot, type: visit(slot.type, prefix + name) }]),
    );
  }

  function visit(type: Type, place: string): Type {
    switch (type.kind) {
      case "array":
      case "set":
        return { ...type, items: visit(type.items, place) };
      case "map":
        return { ...type, value: visit(type.value, place) };
      case "tuple": {
        const items = type.items.map((item) => ({ ...item, type: visit(item.type, place) }));
        return { ...type, items, ...(type.rest && { rest: visit(type.rest, place) }) };
      }
      case "object": {
        const properties = visitSlots(type.properties, `${place}.`);
        return { ...type, properties, ...(type.index && { index: visit(type.index, place) }) };
      }
      case "union": {
        const tags = unionPlan(type, schema.types).objects;
        const members = type.members.map((member) => {
          if (member.kind !== "object") return visit(member, place);
          const tag = tags?.members.find(({ type }) => type === member)?.values[0];
          const word = typeof tag === "string" ? tag : tag === undefined ? undefined : `${tags!.property}.${tag}`;
          return define(member, `${place}.${word ?? Object.keys(member.properties)[0] ?? "object"}`);
        });
        return { ...type, members };
      }
      default:
        return type;
    }
  }

  const types = visitSlots(schema.types, "");
  const methods = Object.entries(schema.methods).map(([name, method]) => {
    const params = method.params.map((param) => ({ ...param, type: visit(param.type, `${name}.${param.name}`) }));
    return [name, { ...method, params, result: visit(method.result, `${name}.result`) }] as const;
  });
  return { methods: Object.fromEntries(methods), types: { ...types, ...Object.fromEntries(added) } };
}

/** Normalizes a name as generators do, for which `Shape.circle` and `ShapeCircle` collide. */
function lettersOf(name: string): string {
  return name.toLowerCase().replace(/[^a-z\d]/g, "");
}
