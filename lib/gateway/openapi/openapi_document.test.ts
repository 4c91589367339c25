import { expect, test } from "bun:test";
import { finishSchema, type Type } from "../../schema/mod.ts";
import { JsonSchemas } from "../../project/codegen/json_schema/mod.ts";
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
