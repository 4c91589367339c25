import { afterAll, expect, test } from "bun:test";
import { join } from "node:path";
import { loadLibrary } from "../declarations/standard_library.ts";
import { read } from "../read_service_schema.ts";
import { type Files, folderWith, problemsOf, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const PRELUDE = `import { event, EventHandler, method, ResourceRequirements, ShardBy } from "cell";
type Found = { protocol: string; amountUsd: number; at: Date; note?: string; user: { id: bigint }; side: "buy" | "sell" };
`;
const library = loadLibrary();

async function readOnce(source: string, others: Files = {}) {
  const file = join(folderWith({ "service.ts": PRELUDE + source, ...others }), "service.ts");
  const options = { name: "service", remoteDeclarations: () => undefined };
  return (await read(file, options, { library: await library })).result;
}

test("options and decorators give the same handler, and a publisher is no method", async () => {
  const { events, schema, warnings } = await readOnce(`
    export const found = event<Found>("yield-found");
    export const plain = method({
      on: "yield-found", shardBy: "protocol", only: ["aave"], needs: { cpu: 0.5, memory: "256MB" }, priority: "high",
      expectedMs: 200, timeoutMs: 15_000, retries: 3,
    }, async (e: Found) => {});
    export default class {
      sent = event<Found>("yield-found");
      @EventHandler("yield-found", { retries: 3 }) @ShardBy("protocol", "aave")
      @ResourceRequirements({ cpu: "medium", memory: "256MB", priority: "high", expectedMs: 200, timeout: 15_000 })
      decorated(e: Found) {}
      @EventHandler("tick") around = method({ maxConcurrency: 2 }, () => {});
    }`);
  const { plain, decorated, around } = events!.handles;
  expect(plain).toEqual({
    on: "yield-found",
    shardBy: "protocol",
    only: ["aave"],
    order: "key",
    needs: { cpu: 0.5, memoryBytes: 256 * 2 ** 20 },
    priority: "high",
    expectedMs: 200,
    timeoutMs: 15_000,
    retries: 3,
    takes: events!.publishes["yield-found"]!,
  });
  expect(decorated).toEqual(plain!);
  expect(around).toEqual({ on: "tick", order: "key", priority: "medium", retries: 5, maxConcurrency: 2 });
  expect(Object.keys(schema.methods)).toEqual(["around", "decorated", "plain"]);
  expect(schema.methods["decorated"]).toMatchObject({ on: "yield-found", timeoutMs: 15_000 });
  expect(warnings).toBeUndefined();
});

test("options may be constants of other files, and limits may be computed", async () => {
  const { events, schema } = await readOnce(
    `import { COMMON, EVENTS, Level, ranges } from "./names.ts";
    import * as cell from "cell";
    export const a = cell.method({ ...COMMON, on: EVENTS.found, shardBy: "user.id", ranges, priority: Level.Low,
      timeoutMs: Number(process.env.MS), only: [-1, 2n] }, (e: Found) => {});
    const limits = { timeoutMs: 0 };
    limits.timeoutMs = 500;
    export const plain = method(limits, () => {});`,
    {
      "names.ts": `import { event as declare } from "cell";
      const prefix = "yield";
      export const EVENTS = { found: \`\${prefix}-found\` };
      export const COMMON = { retries: 2 * 3, order: "none" } as const;
      export const ranges = [-5, 10 ** 6];
      export enum Level { Low = "low" }
      /** @minLength 3 */ type Slug = string;
      type Page<T> = { items: T[] };
      export const paged = declare<Page<Slug>>("paged");`,
    },
  );
  expect(events!.handles["a"]).toMatchObject({
    on: "yield-found",
    retries: 6,
    order: "none",
    ranges: [-5, 1e6],
    priority: "low",
    only: ["-1", "2"],
  });
  expect(events!.handles["a"]!.timeoutMs).toBeUndefined();
  expect(schema.methods["plain"]!.timeoutMs).toBeUndefined();
  expect(JSON.stringify(events!.publishes["paged"])).toContain('"minLength":3');
  expect(Object.keys(schema.types)).toEqual(["Found"]);
});

const WRONG: [source: string, message: string][] = [
  [
    '{ on: "a", shardBy: "protcol" }, (e: Found) => {}',
    'Found has no field protcol. Did you mean protocol? Example: shardBy: "protocol"',
  ],
  ['{ on: "a", shardBy: "user.name" }, (e: Found) => {}', "has no field user.name"],
  ['{ on: "a", shardBy: "at" }, (e: Found) => {}', "expected a field of text, number or bigint, and at is Date"],
  ['{ on: "a", shardBy: "note" }, (e: Found) => {}', "note is string | undefined"],
  ['{ on: "a", shardBy: "id" }, () => {}', "the method has no parameter"],
  ['{ on: "a", shardBy: "id" }, (e: { id: string } | { n: 1 }) => {}', "has no field id"],
  ['{ on: "a", shardBy: "protocol", ranges: [1] }, (e: Found) => {}', "ranges: expected a field of number or bigint"],
  ['{ on: "a", shardBy: "side", only: ["bye"] }, (e: Found) => {}', 'and never "bye"'],
  ['{ on: "a", shardBy: "amountUsd", only: ["5"] }, (e: Found) => {}', 'amountUsd is number, and never "5"'],
];
const WRONG_BEFORE_TYPES: [source: string, message: string][] = [
  ['{ on: "a" }, (e: Found, more: number) => {}', "a handler has one parameter, the event, and this one has 2"],
  ['{ on: "a" }, (...all: Found[]) => {}', "this one has any number"],
  ['{ on: "a" }, async (all: AsyncIterable<Found>) => {}', "a handler cannot take a stream"],
  ['{ on: "a" }, async function* (e: Found) { yield 1 }', "a handler cannot return a stream"],
  ['{ on: "a", shardby: "x" }, () => {}', "there is no option shardby. Did you mean shardBy?"],
  ['{ on: "a", retry: 3 }, () => {}', "there is no option retry. Did you mean retries?"],
  ['{ on: event("a") }, () => {}', 'without running the code. Example: on: "order-placed"'],
  ['{ on: "two words" }, () => {}', 'found "two words". Example: on: "order-placed"'],
  ['{ on: "a", needs: { memory: "lots" } }, () => {}', "needs.memory: expected a size"],
  ['{ on: "a", needs: { gpu: 1 } }, () => {}', "needs has no field gpu"],
  ['{ on: "a", retries: -1 }, () => {}', "retries: expected a whole number from 0 to 1000, found -1"],
  ['{ on: "a", shardBy: "n", ranges: [2, 1] }, () => {}', "ascending numbers, found [2, 1]"],
  ['{ on: "a", only: ["x"] }, () => {}', "only means nothing without the option shardBy"],
  ["{ retries: 1 }, () => {}", "retries means nothing without the option on"],
  ["{ on: String(1) }, () => {}", "the option on must be known without running the code"],
  ['(() => ({ on: "a" }))(), () => {}', "the option on must be known without running the code"],
];

test.each([[WRONG], [WRONG_BEFORE_TYPES]])("wrong handlers are refused, each at its line (%#)", async (cases) => {
  const lines = cases.map(([source], index) => `export const m${index} = method(${source});`);
  const problems = await problemsOf(PRELUDE + lines.join("\n"));
  expect(problems.map(({ file, line, message }) => [file, line, message])).toEqual(
    cases.map(([, message], index) => ["service.ts", index + 3, expect.stringContaining(message)]),
  );
});

test("wrong decorators and publishers are refused", async () => {
  const problems = await problemsOf(`${PRELUDE}export default class {
    @EventHandler("a") @EventHandler("b") twice() {}
    @EventHandler("a") @ResourceRequirements({ memroy: "1GB" }) misspelt() {}
    @EventHandler(String(1)) computed() {}
    @ShardBy("protocol", "aave") alone(e: Found) {}
    @EventHandler bare() {}
  }
  @EventHandler("a") export function plain() {}
  event<Found>("no spaces");
  event<{ done: () => void }>("callback");
  event<string>("twice"), event<number>("twice");`);
  expect(problems.map(({ message }) => message)).toEqual([
    "the option on is given twice",
    "@ResourceRequirements has no field memroy. Did you mean memory?",
    expect.stringContaining("the arguments of @EventHandler must be known without running the code"),
    expect.stringContaining("only means nothing without the option on"),
    '@EventHandler needs its arguments. Example: @EventHandler("order-placed")',
    expect.stringContaining("TypeScript has decorators only in classes"),
    expect.stringContaining("expected a name of 1 to 128 letters"),
    expect.stringContaining("function"),
    "this service also publishes it as string",
  ]);
});

test("a handler that is no method is warned of, and an untyped event is not listed", async () => {
  const { warnings, events } = await readOnce(`const hidden = method({ on: "a" }, () => {});
    export const untyped = event("b");
    export default class { @EventHandler("a") private secret() {} open() {} }`);
  expect(warnings!.map(({ line, message }) => [line, message])).toEqual(
    [3, 5].map((line) => [line, expect.stringContaining("this handler gets no events")]),
  );
  expect(events).toBeUndefined();
});
