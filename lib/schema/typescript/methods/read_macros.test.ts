import { afterAll, expect, test } from "bun:test";
import { MACRO_SIGNATURE } from "../../types/macro_signature.ts";
import { describeSchema, finishSchema, parseSchema } from "../../mod.ts";
import { readSource, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const { schema } = await readSource(`
  import { macro, macro as renamed, method } from "cell";
  /** Adds who changed a thing. */
  export const stamped = macro(() => ({ properties: { changedBy: "string" } }));
  export const later = renamed(async ({ name, type }) => ({ files: { [name]: Object.keys(type.properties).join() } }));
  export const limited = method({ timeoutMs: 500 }, macro(() => ({})));
  export function plain(): void {}
`);

test("every macro has the one signature and the mark, however it is written", () => {
  for (const name of ["stamped", "later", "limited"]) expect(schema.methods[name]).toMatchObject(MACRO_SIGNATURE);
  expect(schema.methods["limited"]!.timeoutMs).toBe(500);
  expect(schema.methods["plain"]!.macro).toBeUndefined();
  expect(schema.types).toEqual({});
});

test("the mark survives the document and is no part of a fingerprint", () => {
  expect(parseSchema(JSON.parse(JSON.stringify(schema)))).toEqual(schema);
  const methods = Object.entries(schema.methods).map(([name, { macro: _, gene: __, ...method }]) => [name, method]);
  expect(finishSchema({ ...schema, methods: Object.fromEntries(methods) }).species).toBe(schema.species);
});

test("a description lists macros after the methods, as the tags that apply them", () => {
  expect(describeSchema({ ...schema, name: "audit" })).toBe(`plain(): Promise<void>

// Macros
@expand audit.later
@expand audit.limited
/** Adds who changed a thing. */
@expand audit.stamped
`);
});
