import { expect, test } from "bun:test";
import type { Schema, Type } from "../../schema/mod.ts";
import * as t from "../../schema/testing/type_builders.ts";
import { connect, serviceOf, streaming, streamOf, type TestMethod, unary } from "../testing/test_service.ts";

function clientOf(service: string, served: Record<string, TestMethod>, schema: Schema): ReturnType<typeof connect> {
  return connect(served, { client: { service, schema, spansReleases: true } });
}

function bank(...names: string[]): Record<string, TestMethod> {
  const { method, handler } = unary([t.string, t.string], t.string, (first) => first);
  const params = method.params.map((param, index) => ({ ...param, name: names[index]! }));
  return { pay: { method: { ...method, params }, handler } };
}

test("a caller is refused by a release of its own species whose parameters have changed places", async () => {
  const { schema } = serviceOf(bank("payer", "payee"));
  await using swapped = clientOf("bank", bank("payee", "payer"), schema);
  expect(swapped.schema.species).toBe(schema.species);
  await expect(swapped.client.call("pay", ["a", "b"])).rejects.toThrow(
    /callers send payer as argument 1.* as argument 1$/,
  );
  await using renamed = clientOf("bank", bank("source", "target"), schema);
  expect(await renamed.client.call("pay", ["a", "b"])).toBe("a");
});

const STORED = {
  id: 1,
  since: new Date(5),
  tags: [{ kind: "a", text: "x", weight: 7n }],
  note: "private",
};

/** A service of records, whose newer release has further fields at two levels. It pushes what it gets to `saved`. */
function records(isNewer: boolean, saved: unknown[] = []): Record<string, TestMethod> {
  const added = (name: string, type: Type) => isNewer ? { [`${name}?`]: type } : {};
  const member = t.object({ kind: t.literal("a"), text: t.string, ...added("weight", t.bigint) });
  const tags = t.array(t.union(member, t.object({ kind: t.literal("b") })));
  const record = t.object({ id: t.number, ...added("since", t.date), tags, ...added("note", t.string) });
  return {
    get: unary([], record, () => STORED),
    all: streaming([], record, async function* () {
      yield STORED;
    }),
    save: unary([record], t.number, (value) => saved.push(value)),
    saveAny: unary([t.unknown], t.number, (value) => saved.push(value)),
    annotate: unary([t.object({ id: t.number, "note?": t.string })], t.number, (value) => saved.push(value)),
    saveAll: unary([streamOf(record)], t.number, async (values) => saved.push(...await Array.fromAsync(values))),
  };
}

const OLDER = serviceOf(records(false)).schema;
const KNOWN = { id: 1, tags: [{ kind: "a", text: "x" }] };

test("a record carries the fields of a newer release back to its service, also in streams", async () => {
  const saved: unknown[] = [];
  await using pair = clientOf("users", records(true, saved), OLDER);
  const record = await pair.client.call("get", []) as object;
  await pair.client.call("save", [{ ...record, id: 2 }]);
  await pair.client.call("saveAll", [pair.client.stream("all", [])]);
  expect(saved).toEqual([{ ...STORED, id: 2 }, STORED]);
});

test("carried fields reach no other service, no JSON, no log and no value of the type unknown", async () => {
  const saved: unknown[] = [];
  await using pair = clientOf("users", records(true, saved), OLDER);
  await using third = clientOf("mail", records(true, saved), OLDER);
  const record = await pair.client.call("get", []);
  await third.client.call("save", [record]);
  await pair.client.call("saveAny", [record]);
  expect(saved).toEqual([KNOWN, KNOWN]);
  expect(JSON.stringify(record)).toBe(JSON.stringify(KNOWN));
  expect(Bun.inspect(record)).not.toMatch(/note|private|Uint8Array/);
  expect(await pair.client.call("get", [])).toEqual(record);
});

test("the caller decides about a property that the argument's type declares", async () => {
  const saved: unknown[] = [];
  await using pair = clientOf("users", records(true, saved), OLDER);
  const record = await pair.client.call("get", []) as object;
  await pair.client.call("annotate", [{ ...record, note: "mine" }]);
  await pair.client.call("annotate", [record]);
  expect(saved).toEqual([{ id: 1, note: "mine" }, { id: 1 }]);
});
