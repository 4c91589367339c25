import { expect, test } from "bun:test";
import { canonicalMethod, parseMethod, type Type, unknownCodec } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { generateClient, LANGUAGES } from "../mod.ts";
import { type ObjectShape, ROWS, type Shape, type UnionShape } from "./intermediate_model.ts";
import { modelOf } from "./build_intermediate_model.ts";

function shapeOf<Kind extends Shape>(type: Type, types: { [name: string]: Type } = {}): Kind {
  return modelOf(t.schema({ get: t.method([], type) }, types)).methods[0]!.result as Kind;
}

test("a type without a name is named after its place, and yields to those of the source", () => {
  const model = modelOf(t.schema(
    { greet: t.method([t.object({ who: t.object({}) })], t.array(t.object({ at: t.ref("Place") }))) },
    { Place: t.tuple([t.number]), Unused: t.object({}) },
  ));
  expect(model.declarations.map(({ name }) => name))
    .toEqual(["Place", "greet request", "greet result item", "greet request who"]);
});

test("a result of a parameter's type has its shape", () => {
  const [method] =
    modelOf(t.schema({ echo: t.method([t.union(t.string, t.number)], t.union(t.number, t.string)) })).methods;
  expect(method!.result).toBe(method!.params[0]!.shape);
});

test("a property is optional, nullable or both; tags come first", () => {
  const { fields } = shapeOf<ObjectShape>(t.object({
    "a?": t.union(t.string, t.undefinedType),
    b: t.union(t.string, t.nothing),
    "c?": t.union(t.string, t.nothing),
    "never?": t.undefinedType,
    kind: t.literal("x"),
  }));
  expect(fields.map(({ name, isOptional, shape }) => [name, isOptional, shape.kind]))
    .toEqual([["kind", false, "constant"], ["a", true, "string"], ["b", false, "nullable"], ["c", true, "nullable"]]);
});

test("literals beside a member that holds them need no variant", () => {
  expect(shapeOf(t.union(t.literal("a"), t.string)).kind).toBe("string");
  expect(shapeOf(t.union(t.literal("a"), t.literal(-2.5)))).toMatchObject({
    members: [{ name: "a" }, { name: "minus 2 point 5" }],
  });
  expect(shapeOf<UnionShape>(t.union(t.literal(2.5), t.integer("u8"))).variants).toHaveLength(2);
});

test("the table of a union leads from a tag, or from what is there, to the variant", () => {
  const tagged = shapeOf<UnionShape>(t.union(t.object({ ok: t.literal(true) }), t.object({ ok: t.literal(false) })));
  expect(tagged.variants.map(({ name }) => name)).toEqual(["ok", "not ok"]);
  expect(tagged.mapTests[0]!.rows[ROWS.indexOf("false")]!.possible).toEqual([1]);

  const untagged = shapeOf<UnionShape>(t.union(t.string, t.object({ url: t.string }), t.object({ file: t.string })));
  expect(untagged.variants.map(({ name }) => name)).toEqual(["string", "url", "file"]);
  expect(untagged.byRow[ROWS.indexOf("map")]).toEqual([1, 2]);
  expect(untagged.mapTests.find(({ at }) => at === "url")!.rows[ROWS.indexOf("absent")]!.possible).toEqual([2]);
});

test("only a cycle by value needs a pointer, and only a cycle of collections a name", () => {
  const node = t.object({ "next?": t.ref("Node"), children: t.array(t.ref("Node")), at: t.object({}) });
  expect(shapeOf<ObjectShape>(t.ref("Node"), { Node: node }).fields.map(({ isIndirect }) => isIndirect))
    .toEqual([true, false, false]);
  expect(shapeOf(t.ref("Nest"), { Nest: t.array(t.union(t.ref("Nest"), t.nothing)) }).kind).toBe("recursive");
  expect(shapeOf(t.ref("Names"), { Names: t.array(t.string) }).kind).toBe("list");
});

test("a long chain of types is declared from its end, in every language", () => {
  const length = 200;
  const types = Array.from(
    { length },
    (_, index) => [`T${index}`, t.object(index === 0 ? {} : { of: t.ref(`T${index - 1}`) })],
  );
  const schema = t.schema({ get: t.method([], t.ref(`T${length - 1}`)) }, Object.fromEntries(types));
  expect(modelOf(schema).buildOrder.map(({ name }) => name)).toEqual(types.map(([name]) => name as string));
  for (const language of LANGUAGES) expect(generateClient(schema, language).text).toContain(`T${length - 1}`);
});

test("head and tail of a negotiation are the method's signature, without descriptions", () => {
  const described: Type = { kind: "object", properties: { doc: { type: t.array(t.ref("Tree")), doc: "secret" } } };
  const schema = t.schema({ walk: t.method([{ type: t.ref("Tree"), stream: true }]) }, { Tree: described });
  const model = modelOf(schema);
  const bytes = Buffer.concat([model.methods[0]!.negotiationHead, model.negotiationTail]);
  const { method, types } = parseMethod((unknownCodec("payload").decode(bytes, 0, bytes.length) as unknown[])[0]);
  expect(canonicalMethod(method, types)).toBe(canonicalMethod(schema.methods["walk"]!, schema.types));
  expect(bytes.includes("secret")).toBe(false);
});
