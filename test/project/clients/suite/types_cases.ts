import assert from "node:assert/strict";
import type { Schema } from "../../../../lib/schema/mod.ts";
import { hex, list, samples, unhex } from "./hex_values.ts";
import type { Case, CaseContext } from "./case_context.ts";
import { failureOf, valueOf } from "./client_process.ts";
import { assertSame } from "./value_cases.ts";

const SAMPLES = 12;

/** Arguments and results of the methods that do not give back what they get. A stream's result is its items. */
const EXAMPLES: Readonly<Record<string, readonly (readonly [args: unknown[], result: unknown])[]>> = {
  maybe: [[[], undefined], [["x"], "x"]],
  totals: [[[new Map([["a", [1, 2.5]], ["b", []]])], new Map([["a", 3.5], ["b", 0]])]],
  mirror: [[[{ x: 1, y: -2.5 }], { x: -1, y: 2.5 }]],
  sum: [
    [["m"], { unit: "m", total: 0 }],
    [["m", 2, 1, 2], { unit: "m", total: 6 }],
    [["m", undefined, 1, 2], { unit: "m", total: 3 }],
  ],
  forget: [[["x"], undefined]],
  lookup: [[["a"], { id: "a", found: true }]],
  countdown: [[[3], [3, 2, 1]], [[0], []]],
  letters: [[["ö🦑"], ["ö", "🦑"]]],
  chunks: [[[Uint8Array.of(1, 2, 3), 2], [Uint8Array.of(1, 2), Uint8Array.of(3)]]],
};

async function tryMethod(context: CaseContext, schema: Schema, name: string): Promise<void> {
  const { params: [param], result, resultStream } = schema.methods[name]!;
  const { types } = schema;
  const ask = async (args: string, more = {}): Promise<unknown> => {
    if (!resultStream) return await context.program.do({ do: "call", method: name, args, ...more });
    return valueOf(await context.take(SAMPLES + 1, name, args, more));
  };
  const read = (found: unknown): unknown =>
    resultStream ? (found as string[]).map((item) => unhex(item, result, types)) : unhex(found, result, types);
  if (Object.hasOwn(EXAMPLES, name)) {
    for (const [args, expected] of EXAMPLES[name]!) assert.deepEqual(read(await ask(list(...args))), expected);
    return;
  }
  const values = samples(param!.type, types, SAMPLES).map((value) => hex(value, param!.type, types));
  if (param!.stream) {
    const found = read(await ask("-", { items: values.join(",") }));
    return assert.deepEqual(found, values.map((value) => unhex(value, param!.type, types)));
  }
  for (const value of values) {
    assertSame(await ask(value), hex(unhex(value, result, types), result, types), result, types);
  }
}

/** A case for each method of examples/types.ts, against the real service. */
export function typesCases(schema: Schema): Case[] {
  return [
    ...Object.keys(schema.methods).map((name): Case => [`types: ${name}`, async (context) => {
      await context.open("types");
      await tryMethod(context, schema, name);
    }]),
    ["types: a broken constraint is refused with its place", async (context) => {
      await context.open("types");
      const order = { slug: "No Slug", quantity: 1, price: 1, tags: ["a"] };
      failureOf(await context.call("order", order), "INVALID_ARGUMENT", "args[0].slug:");
    }],
  ];
}
