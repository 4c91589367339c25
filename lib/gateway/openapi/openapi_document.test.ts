import { expect, test } from "bun:test";
import { finishSchema, type Type } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { JsonSchemas } from "../../codegen/json_schema/mod.ts";
import { openApiDocument } from "./openapi_document.ts";

const TEXT: Type = { kind: "string" };

function written(value: object): unknown {
  return JSON.parse(JSON.stringify(value));
}

test.each<[Type, object]>([
  [{ kind: "integer", format: "u8", minimum: 1 }, { type: "integer", format: "int32", minimum: 1, maximum: 255 }],
  [{ kind: "number", checks: { exclusiveMinimum: 0, multipleOf: 0.5 } }, {
    type: "number",
    format: "double",
    exclusiveMinimum: 0,
    multipleOf: 0.5,
  }],
  [
    { kind: "string", pattern: "^a", maxLength: 9, checks: { maxLength: 5, patterns: ["z$"], format: "email" } },
    { type: "string", format: "email", maxLength: 5, pattern: "^a", allOf: [{ pattern: "z$" }] },
  ],
  [{ kind: "string", pattern: "^(?<a>x)[^]*\\[^]" }, { type: "string", pattern: "^(x)[\\s\\S]*\\[^]" }],
  [{ kind: "string", pattern: "^[\\p{L} ]+$" }, { type: "string", description: "Matches `/^[\\p{L} ]+$/u`." }],
  [{ kind: "bytes", maxLength: 4 }, { type: "string", format: "byte", contentEncoding: "base64", maxLength: 8 }],
  [
    {
      kind: "union",
      members: [{ kind: "literal", value: "a" }, { kind: "literal", value: "b" }, { kind: "null" }, {
        kind: "undefined",
      }],
    },
    { anyOf: [{ type: "string", enum: ["a", "b"] }, { type: "null" }] },
  ],
  [
    { kind: "map", key: TEXT, value: TEXT, maxItems: 2 },
    { type: "object", propertyNames: { type: "string" }, additionalProperties: { type: "string" }, maxProperties: 2 },
  ],
  [{ kind: "tuple", items: [{ type: TEXT }] }, {
    type: "array",
    prefixItems: [{ type: "string" }],
    minItems: 1,
    maxItems: 1,
  }],
])("constraints are written as JSON Schema: %j", (type, expected) => {
  expect(written(new JsonSchemas({}, "#/components/schemas/", "shop.").of(type))).toEqual(expected);
});

test("comments, named types and errors are in the document; only idempotent methods have GET", () => {
  const query: Type = { kind: "object", properties: { sku: { type: TEXT, doc: "The article.", examples: ['"a"'] } } };
  const params = [{ name: "query", type: { kind: "ref", name: "Query" } as const }];
  const shop = finishSchema({
    name: "shop",
    doc: "A shop.",
    types: { Query: { type: query } },
    methods: {
      find: { doc: "Finds one. Slowly.", idempotent: true, params, result: TEXT },
      drop: { deprecated: "Use find.", params, result: { kind: "undefined" } },
    },
  });
  const document = written(openApiDocument([shop], { needsToken: true, silent: [] })) as {
    paths: Record<string, object>;
  };
  expect(Object.keys(document.paths["/shop/drop"]!)).toEqual(["post"]);
  expect(document).toMatchObject({
    security: [{ token: [] }],
    tags: [{ name: "shop", description: "A shop." }],
    paths: {
      "/shop/drop": { post: { deprecated: true, responses: { 204: {}, 404: { $ref: "#/components/responses/404" } } } },
      "/shop/find": {
        post: {
          summary: "Finds one.",
          requestBody: {
            content: {
              "application/json": { schema: { $ref: "#/components/schemas/shop.Query" }, example: { sku: "text" } },
            },
          },
        },
        get: { parameters: [{ name: "sku", in: "query", required: true, description: "The article." }] },
      },
    },
    components: {
      schemas: { "shop.Query": { required: ["sku"], properties: { sku: { examples: ["a"] } } } },
      responses: { 409: { description: "ALREADY_EXISTS, ABORTED" } },
    },
  });
});

/** The document of a service whose idempotent method `find` has a second parameter of this type. */
function documentOf(type: Type, types: Record<string, Type> = {}) {
  const params = [{ name: "first", type: TEXT }, { name: "value", type }];
  const methods = { find: { idempotent: true as const, params, result: TEXT } };
  const schema = finishSchema({ name: "shop", types: t.definitions(types), methods });
  const { paths, components } = written(openApiDocument([schema], { needsToken: false, silent: [] })) as {
    paths: { "/shop/find": { get: { parameters: { schema: object }[] } } };
    components: { schemas: Record<string, object> };
  };
  return { inQuery: paths["/shop/find"].get.parameters[1]!.schema, schemas: components.schemas };
}

const refTo = (name: string) => ({ $ref: `#/components/schemas/shop.${name}` });

test("the members of a union have names, and tags of text a discriminator", () => {
  const { schemas } = documentOf(t.tuple([t.ref("Pet"), t.ref("Outcome")]), {
    Dog: t.object({ kind: t.union(t.literal("dog"), t.literal("puppy")) }),
    Pet: t.union(t.object({ kind: t.literal("cat") }), t.ref("Dog"), t.nothing),
    Outcome: t.union(t.object({ ok: t.literal(true) }), t.object({ ok: t.literal(false) })),
  });
  const mapping = { cat: refTo("Pet.cat").$ref, dog: refTo("Dog").$ref, puppy: refTo("Dog").$ref };
  const tagged = { oneOf: [refTo("Pet.cat"), refTo("Dog")], discriminator: { propertyName: "kind", mapping } };
  expect(schemas["shop.Pet"]).toEqual({ anyOf: [tagged, { type: "null" }] });
  expect(schemas["shop.Outcome"]).toEqual({ anyOf: [refTo("Outcome.ok.true"), refTo("Outcome.ok.false")] });
});

test("a list that contains only itself has a document", () => {
  expect(documentOf(t.ref("Nest"), { Nest: t.array(t.ref("Nest")) }).schemas["shop.Nest"])
    .toEqual({ type: "array", items: { if: {}, then: refTo("Nest") } });
});

const JSON_TEXT = { type: "string", contentMediaType: "application/json" };

test.each<[Type, object]>([
  [t.array(TEXT), { type: "array", items: { type: "string" } }],
  [t.union(t.set(t.date), t.nothing), { type: "array", items: { format: "date-time" } }],
  [t.union(TEXT, t.array(TEXT)), { type: "string" }],
  [t.union(t.number, t.array(t.number)), { anyOf: [{ type: "number" }, JSON_TEXT] }],
  [t.array(t.array(TEXT)), JSON_TEXT],
  [t.tuple([t.number, TEXT]), JSON_TEXT],
])("a query has %j as the gateway reads it", (type, expected) => {
  expect(documentOf(type).inQuery).toMatchObject(expected);
});
