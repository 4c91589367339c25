import assert from "node:assert/strict";
import { type Definitions, partsOf, resolve, type Schema, type Type } from "../../../../lib/schema/mod.ts";
import { Kind } from "../../../../lib/net/wire/mod.ts";
import { NAMES_SCHEMA } from "../services/awkward_names_schema.ts";
import { ARGUMENTS, methodFor, ODD_TYPES, REFUSED, VALUES, VECTORS_SCHEMA } from "../services/golden_vectors_schema.ts";
import { hex, samples, unhex } from "./hex_values.ts";
import { reply, type ScriptedServer } from "./scripted_server.ts";
import type { Case, CaseContext } from "./case_context.ts";
import { type Answer, failureOf, valueOf } from "./client_process.ts";

const { types } = VECTORS_SCHEMA;

/** Makes a call that the server answers with these bytes. Resolves with the request's payload and the answer. */
async function exchange(
  context: CaseContext,
  server: ScriptedServer,
  [schema, method]: [Schema, string],
  args: string,
  result: string,
): Promise<{ sent: string; answer: Answer }> {
  const answer = context.program.ask({ do: "call", method, args });
  const early = answer.then((found) => assert.fail(`no request came for ${args}, but ${JSON.stringify(found)}`));
  const request = await Promise.race([server.next(), early]);
  assert.equal(request.method, Object.keys(schema.methods).sort().indexOf(method));
  assert.equal(request.last8, schema.methods[method]!.gene);
  reply(request, Kind.response, result);
  return { sent: request.payload, answer: await answer };
}

/** Whether a type has a part whose bytes a language may write in another way. */
function hasFreedom(written: Type, definitions: Definitions, seen = new Set<Type>()): boolean {
  const type = resolve(written, definitions);
  if (seen.has(type)) return false;
  seen.add(type);
  if (["unknown", "map", "set"].includes(type.kind) || (type.kind === "object" && type.index)) return true;
  return partsOf(type).some((part) => hasFreedom(part, definitions, seen));
}

/** Throws unless two texts of hex are the same value, and the same bytes where the type leaves no freedom. */
export function assertSame(found: unknown, expected: string, type: Type, definitions: Definitions): void {
  if (!hasFreedom(type, definitions)) return assert.equal(found, expected);
  assert.deepEqual(unhex(found, type, definitions), unhex(expected, type, definitions));
}

/** Sends `bytes` and is answered with `result`, which means the same. */
async function echo(
  context: CaseContext,
  server: ScriptedServer,
  type: Type,
  bytes: string,
  result = bytes,
): Promise<void> {
  const { sent, answer } = await exchange(context, server, [VECTORS_SCHEMA, methodFor(type)], bytes, result);
  assert.equal(sent.slice(0, 2), "91");
  assertSame(sent.slice(2), bytes, type, types);
  assertSame(valueOf(answer), bytes, type, types);
}

const valueCases = VALUES.map(({ name, type, bytes, alsoReads = [] }): Case => [`value: ${name}`, async (context) => {
  const server = await context.scripted("vectors");
  for (const result of [bytes, ...alsoReads]) await echo(context, server, type, bytes, result);
}]);

const oddCases = Object.entries(ODD_TYPES).map(([name, type]): Case => [`value: ${name}`, async (context) => {
  const server = await context.scripted("vectors");
  for (const value of samples(type, types, 20)) await echo(context, server, type, hex(value, type, types));
}]);

const CONSTRAINT = /"(checks|pattern|minimum|maximum|m..Length|m..Items)"/;

const refusedCases = REFUSED.map(({ name, type, bytes, error }): Case => [`refused: ${name}`, async (context) => {
  const server = await context.scripted("vectors");
  const valid = hex(samples(type, types, 1)[0], type, types);
  const { answer } = await exchange(context, server, [VECTORS_SCHEMA, methodFor(type)], valid, bytes);
  // Only TypeScript, which has the server's own codec, checks constraints.
  if (CONSTRAINT.test(JSON.stringify(type)) && answer.error === undefined) return assert.equal(answer.ok, bytes);
  // Readers may notice these at different moments.
  const isVague = name.includes("129 levels") || name === "a key that is no string";
  const place = isVague ? undefined : /^value((?:\.\w+|\[\d+\])*):/.exec(error!)?.[1];
  failureOf(answer, "INTERNAL", place === undefined ? "result" : `result${place}:`);
  await echo(context, server, type, valid);
  assert.equal(server.sockets.length, 1);
}]);

const argumentCases = ARGUMENTS.map((
  { name, params, bytes },
  index,
): Case => [`arguments: ${name}`, async (context) => {
  const server = await context.scripted("vectors");
  const args = (unhex(bytes) as unknown[]).map((value) => value === null ? "-" : hex(value)).join(",");
  const items = params.some(({ stream }) => stream) ? { items: "" } : {};
  const answer = context.program.ask({ do: "call", method: `arguments${index}`, args, ...items });
  const request = await server.next();
  assert.equal(request.payload, bytes);
  reply(request, Kind.response, "c0");
  assert.equal(valueOf(await answer), "c0");
}]);

const nameCases = Object.entries(NAMES_SCHEMA.methods).map((
  [name, method],
): Case => [`name: ${name}`, async (context) => {
  const server = await context.scripted("names");
  const { types } = NAMES_SCHEMA;
  for (const value of samples(method.result, types, method.result.kind === "string" ? 1 : 30)) {
    const result = hex(value, method.result, types);
    const args = method.params.length === 1 ? [result] : method.params.map((param) => hex(param.name));
    const { sent, answer } = await exchange(context, server, [NAMES_SCHEMA, name], args.join(","), result);
    assert.equal(sent.replace(/^(9.|dc....)/, ""), args.join(""));
    assert.equal(valueOf(answer), result);
  }
}]);

const deepCase: Case = ["value: 128 levels", async (context) => {
  const server = await context.scripted("vectors");
  await echo(context, server, { kind: "ref", name: "Nest" }, `${"91".repeat(127)}90`);
  await echo(context, server, { kind: "unknown" }, `${"91".repeat(128)}c0`);
}];

/** Every golden vector of values, and hostile names, against a scripted server. */
export const VALUE_CASES: readonly Case[] = [
  ...valueCases,
  ...oddCases,
  deepCase,
  ...refusedCases,
  ...argumentCases,
  ...nameCases,
];
