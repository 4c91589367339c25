import { afterAll, expect, test } from "bun:test";
import { join } from "node:path";
import { parseKeyedService } from "../../events/mod.ts";
import { typeText } from "../../types/mod.ts";
import { loadLibrary } from "../declarations/standard_library.ts";
import { read } from "../read_service_schema.ts";
import type { ReadResult } from "../read_program.ts";
import { folderWith, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const PRELUDE = 'import { keyedDatabase, method, signal, sleep, step } from "cell";\n';
const library = loadLibrary();

async function readOnce(source: string): Promise<ReadResult> {
  const file = join(folderWith({ "service.ts": PRELUDE + source }), "service.ts");
  const options = { name: "service", remoteDeclarations: () => undefined };
  return (await read(file, options, { library: await library })).result;
}

test("a key is any parameter or a field, and a keyed database is no method", async () => {
  const { keyed, schema } = await readOnce(`
    export const db = keyedDatabase([]);
    export const second = method({ shardBy: "room" }, (user: string, room: number) => {});
    export const field = method({ shardBy: "id" }, ({ id }: { id: bigint }) => {});
    export const nested = method({ shardBy: "to.user.id" }, (text: string, to: { user: { id: string } }) => {});
    export const handler = method({ on: "joined", shardBy: "id" }, (e: { id: string }) => {});`);
  expect(keyed).toEqual({ methods: { second: [1], field: [0, "id"], nested: [1, "user", "id"] }, hasDatabase: true });
  expect(Object.keys(schema.methods)).toEqual(["field", "handler", "nested", "second"]);
});

test("a handler with a key makes no keyed service", async () => {
  expect((await readOnce('export const f = method({ on: "a", shardBy: "id" }, (e: { id: string }) => {});')).keyed)
    .toBeUndefined();
});

test("a workflow has its own steps and those of shared functions, and a call returns the run's state", async () => {
  const { keyed, schema } = await readOnce(`
    const paid = signal<{ at: Date }>("paid");
    const notify = (name: string) => step("mail to " + name, () => JSON.parse("1"));
    export const order = method({ shardBy: "id", workflow: true }, async (id: string, /** @minimum 1 */ count = 1) => {
      for (let item = 0; item < count; item++) await step(\`ship \${item}\`, async () => 5n);
      await sleep("pause", "1d");
      return await paid.wait("3d");
    });
    export const report = method({ cron: "@daily", workflow: true }, () => step("sum", () => [1]));
    export const result = order.result;`);
  const stepsOf = (name: string): object =>
    Object.fromEntries(
      Object.entries(keyed!.workflows![name]!.steps).map(([step, { type }]) => [step, typeText(type)]),
    );
  expect(stepsOf("order"))
    .toEqual({ "mail to *": "unknown", "ship *": "bigint", "sleep pause": "undefined", "wait paid": "{ at: Date }" });
  expect(stepsOf("report")).toEqual({ "mail to *": "unknown", sum: "number[]" });
  expect(parseKeyedService(JSON.parse(JSON.stringify(keyed)))).toEqual(keyed!);
  const { order, result } = schema.methods;
  expect(order).toMatchObject({ idempotent: true, params: [{ name: "id" }, { optional: true, type: { minimum: 1 } }] });
  expect([typeText(order!.result), typeText(result!.result)]).toEqual([
    expect.stringContaining('"done"'),
    "{ at: Date }",
  ]);
});

test.each([
  ['export const f = method({ shardBy: "rom" }, (room: string) => {});', "Did you mean room?"],
  ['export const f = method({ shardBy: "room" }, (room?: string) => {});', "each call needs exactly one room"],
  ['export const f = method({ shardBy: "at" }, (at: Date) => {});', "expected text, a number or a bigint"],
  ['export const f = method({ shardBy: "id", only: ["a"] }, (id: string) => {});', "without the option on"],
  ["export const f = method({ workflow: true }, (id: string) => {});", "needs a key"],
  [
    'export const f = method({ shardBy: "id", workflow: true, maxConcurrency: 2 }, (id: string) => {});',
    "cannot limit",
  ],
  [
    'export const f = method({ shardBy: "id", workflow: true }, (id: string, all: AsyncIterable<number>) => {});',
    "stream",
  ],
  ['export const f = method({ shardBy: "id", workflow: true }, (id: string) => sleep("3d"));', "sleep needs a name"],
  [
    'const f = method({ shardBy: "id", workflow: true }, (id: string) => {}); export const g = () => {};',
    "is no method",
  ],
  [
    `const paid = signal("paid");
    export const f = method({ shardBy: "id", workflow: true }, async (id: string) => {
      for (let day = 0; day < 3; day++) await Promise.race([paid.wait(), sleep("day " + day, "1d")]);
    });`,
    "if this wait loses the race",
  ],
])("%s is refused", async (source, message) => {
  await expect(readOnce(source)).rejects.toThrow(message);
});
