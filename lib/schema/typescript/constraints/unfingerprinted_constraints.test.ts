import { afterAll, expect, test } from "bun:test";
import type { Type } from "../../types/schema.ts";
import { problemsOf, readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

/** The `checks` of the properties of an interface, and the warnings. */
async function read(body: string, rest = "") {
  const source = `import type { u8, i64 } from "cell"; ${rest} interface T { ${body} } export const f = (t: T) => {};`;
  const { schema, warnings = [] } = await readSource(source);
  const { type } = schema.types["T"]!;
  if (type.kind !== "object") throw new Error("expected an object");
  const checks = Object.entries(type.properties).map(([name, property]) => {
    const found = property.type.kind === "ref" ? schema.types[property.type.name]!.type : property.type;
    return [name, (found as Type & { checks?: object }).checks];
  });
  return {
    checks: Object.fromEntries(checks),
    species: schema.species,
    warnings: warnings.map(({ message }) => message),
  };
}

async function messages(body: string): Promise<string[]> {
  return (await problemsOf(`interface T { ${body} } export const f = (t: T) => {};`)).map(({ message }) => message);
}

test("the constraints of JSON Schema are read and are no part of the fingerprint", async () => {
  const tagged = await read(
    `
    /** Costs. @exclusiveMinimum 0 @exclusiveMaximum 1e6 @multipleOf 0.01 */ a: number;
    /** @exclusiveMinimum 3 */ b: u8;
    /** @multipleOf 5 */ c: i64;
    /** @format email */ d: string | null;
    /** @uniqueItems */ e: string[];
    /** @type integer */ f: number;
    /** @TJS-format uuid */ g?: string;
    /** @minProperties 1 @maxProperties 3 */ h: Record<string, string>;
    /** @minProperties 1 */ i: Other;
    /** @uniqueItems false */ j: string[];
    /**
     * @format uri
     * Where it is.
     */
    k: string;
    /** @format date-time */ l: Date;
    /** @format email where answers go @title Mail */ m: string;
  `,
    "interface Other { x?: string }",
  );
  expect(tagged.checks).toEqual({
    a: { exclusiveMinimum: 0, exclusiveMaximum: 1e6, multipleOf: 0.01 },
    b: { exclusiveMinimum: 3 },
    c: { multipleOf: "5" },
    d: undefined,
    e: { uniqueItems: true },
    f: { multipleOf: 1 },
    g: { format: "uuid" },
    h: { minProperties: 1, maxProperties: 3 },
    i: { minProperties: 1 },
    j: undefined,
    k: { format: "uri" },
    l: undefined,
    m: { format: "email" },
  });
  const plain = await read(
    "a: number; b: u8; c: i64; d: string | null; e: string[]; f: number; g?: string; h: Record<string, string>; " +
      "i: Other; j: string[]; k: string; l: Date; m: string;",
    "interface Other { x?: string }",
  );
  expect(tagged.species).toBe(plain.species);
  expect(tagged.warnings).toEqual([]);
});

test("a constraint that is malformed or does not fit is refused", async () => {
  expect(await messages("/** @multipleOf 0 */ a: number;")).toEqual([
    '@multipleOf expects a number above 0, found "0"',
  ]);
  expect(await messages("/** @exclusiveMinimum x */ a: number;"))
    .toEqual(['@exclusiveMinimum expects a number, found "x"']);
  expect(await messages("/** @uniqueItems */ a: string;")).toEqual(["@uniqueItems is for arrays, found string"]);
  expect(await messages("/** @format email */ a: number;")).toEqual(["@format is for strings, found number"]);
  expect(await messages("/** @minProperties 1 */ a: number;")).toEqual(["@minProperties is for objects, found number"]);
  expect(await messages("/** @exclusiveMinimum 5 @maximum 5 */ a: number;"))
    .toEqual(["no number is between @exclusiveMinimum 5 and @maximum 5"]);
  expect(await messages("/** @minProperties 3 @maxProperties 2 */ a: Record<string, string>;"))
    .toEqual(["@minProperties 3 is greater than @maxProperties 2"]);
});

test("a slip of the finger in a constraint is refused", async () => {
  for (
    const [slip, tag] of [
      ["exclusivMinimum", "exclusiveMinimum"],
      ["minLenght", "minLength"],
      [
        "uniqItems",
        "uniqueItems",
      ],
      ["formt", "format"],
      ["exclusiveMin", "exclusiveMinimum"],
      ["maxLen", "maxLength"],
      ["regex", "pattern"],
    ]
  ) {
    expect(await messages(`/** @${slip} 1 */ a: number;`)).toEqual([`there is no @${slip}; write @${tag}`]);
  }
});

test("a keyword that nothing enforces is a warning with what to do", async () => {
  const { warnings } = await read(`
    /** @format iban */ a: string;
    /** @contains 3 */ b: number[];
    /** @format int64 */ c: number;
    /** @remarks none @returns nothing @formatted */ d: number;
  `);
  expect(warnings).toEqual([
    "@format iban is not enforced; the formats are email, uuid, uri, date, date-time, time, ipv4, ipv6, hostname",
    "@contains is not enforced; check it in the method",
    "@format int64 is not enforced; the formats are email, uuid, uri, date, date-time, time, ipv4, ipv6, hostname",
  ]);
});

test("what else a comment says is kept beside the description", async () => {
  const { schema } = await readSource(`
    /**
     * Does it the old way.
     * @deprecated use {@link echo}
     */
    export function old(/** @default 3 */ count?: number) {}
    interface Thing {
      /** @title Label @default "x" @example "a" */ label?: string;
      /**
       * @description What it is called.
       * @example "first"
       * @example "second"
       */
      name: string;
    }
    export function echo(value: Thing) {}
  `);
  expect(schema.methods["old"]).toMatchObject({ doc: "Does it the old way.", deprecated: "use echo" });
  expect(schema.methods["old"]!.params[0]).toMatchObject({ default: "3" });
  expect(schema.types["Thing"]!.type).toMatchObject({
    properties: { name: { doc: "What it is called.", examples: ['"first"', '"second"'] } },
  });
});

test("constraints that are written as types are enforced like those of comments", async () => {
  const tags = `
    type Tag<Value, Schema> = { "typia.tag"?: { value: Value; schema: Schema } };
    type Keyword<Name extends string, Value> = Tag<Value, { [K in Name]: Value }>;
    type Int = Tag<"int8", { type: "integer" }>;
  `;
  const { checks, warnings, species } = await read(
    `
    id: string & Keyword<"format", "uuid">;
    age: number & Int & Keyword<"exclusiveMinimum", 18>;
    names: string[] & Keyword<"minItems", 1> & Keyword<"uniqueItems", true>;
    phone: string & Keyword<"format", "iban">;
  `,
    tags,
  );
  expect(checks).toEqual({
    id: { format: "uuid" },
    age: { minimum: -128, maximum: 127, multipleOf: 1, exclusiveMinimum: 18 },
    names: { minItems: 1, uniqueItems: true },
    phone: undefined,
  });
  expect(warnings).toEqual([expect.stringContaining("@format iban is not enforced")]);
  expect(species).toBe((await read("id: string; age: number; names: string[]; phone: string;")).species);
});
