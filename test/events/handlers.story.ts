/** Events on one node, as a user meets them. The tests share the node, and each has events of its own. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { DeadLetter, HandlerStatus } from "../../lib/service/agent_api/mod.ts";
import { rejection } from "../../lib/base/testing/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { writeSdkPackage } from "../../lib/project/editor_setup/sdk_package.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { runToEnd } from "../harness/run_to_end.ts";

const node = new ClusterNode("one");
beforeAll(() => node.up());
afterAll(() => node[Symbol.asyncDispose]());

const AAVE = `import { context, method } from "cell";
type Found = { protocol: string; amountUsd: number };
const seen: unknown[] = [];
export const aave = method({
  on: "yield-found", shardBy: "protocol", only: ["aave"],
  needs: { cpu: 0.01, memory: "1MB" }, priority: "high",
  expectedMs: 200, timeoutMs: 15_000, retries: 5,
}, async (e: Found) => { seen.push({ ...e, ...context().event }); });
export const all = (): unknown[] => seen;
`;

const scanner = (fields: string): string =>
  `import { event } from "cell";
type Found = { ${fields} };
export const found = event<Found>("yield-found");
export const scan = (value: unknown) => found(value as Found);
`;

/** The list that a service's method `all` returns, once it has `count` items. */
function untilSeen<T>(service: string, count: number): Promise<T[]> {
  return until(async () => {
    const seen = await node.call<T[]>(service, "all");
    return seen.length >= count ? seen : undefined;
  }, `${count} events in ${service}`);
}

async function statusOf(handler: string): Promise<HandlerStatus | undefined> {
  const { handlers } = await node.json<{ handlers: HandlerStatus[] }>(["events", "--json"]);
  return handlers.find((one) => one.handler === handler);
}

test("a deployed handler gets an event from a shell, and a wrong one fails there", async () => {
  const early = await node.ok(["publish", "yield-found", "protocol=aave", "amountUsd:=1"]);
  expect(early.stdout).toMatch(/^\w+ {2}0 handlers\n$/);
  expect(early.stderr).toContain("no method handles yield-found");

  await node.deploy("aave", AAVE);
  const { stdout } = await node.ok(["publish", "yield-found", "protocol=aave", "amountUsd:=5"]);
  expect(stdout).toMatch(/^\w+ {2}1 handler\n$/);
  expect(await untilSeen("aave", 1)).toEqual([
    { protocol: "aave", amountUsd: 5, id: stdout.split(" ")[0], attempt: 1, publishedAt: expect.any(Number) },
  ]);
  await until(async () => (await statusOf("aave.aave"))?.running === 0, "the event to be done");
  expect((await node.ok(["events"])).stdout).toStartWith("yield-found  aave.aave  waiting 0  dead 0");

  const wrong = await node.cell(["publish", "yield-found", "protocol:=3"]);
  expect(wrong).toMatchObject({
    exit: 1,
    stdout: "",
    stderr: expect.stringMatching(/^error: protocol: expected string/),
  });
  expect((await node.ok(["publish", "yield-found", "protocol=curve", "amountUsd=1"])).stdout).toContain("0 handlers");
  expect((await node.ok(["describe", "aave"])).stdout).toContain("@handles yield-found");
  await node.call("aave", "aave", "protocol=any", "amountUsd=2");
  expect((await untilSeen("aave", 2))[1]).toEqual({ protocol: "any", amountUsd: 2 });
});

test("a deploy that breaks a publisher or a handler is refused at its line", async () => {
  const refusal = async (name: string, source: string): Promise<string> => {
    const { exit, stderr } = await node.cell(["deploy", node.write(`${name}.ts`, source)]);
    expect(exit).toBe(1);
    return stderr;
  };
  expect(await refusal("scanner", scanner("protocol: string; amountUsd: string"))).toContain(
    "scanner.ts:3:22: yield-found: this type breaks the handler aave.aave: amountUsd: the publisher sends string",
  );
  await node.deploy("scanner", scanner("protocol: string; amountUsd: number; chain?: string"));
  expect(await refusal("picky", AAVE.replace("amountUsd: number", "chain: string"))).toContain(
    "picky.ts:5:3: aave: this handler cannot take yield-found as scanner publishes it: chain:",
  );
  expect(await refusal("huge", AAVE.replace('"1MB"', '"900TB"'))).toMatch(
    /huge.ts:6:3: aave: needs: no node has .* Example:/,
  );
  expect(await refusal("lost", AAVE.replace('By: "protocol"', 'By: "protcol"'))).toContain(
    "lost.ts:5:22: aave: shardBy:",
  );

  expect(await node.call<object>("scanner", "scan", '{"protocol":"aave","amountUsd":7}')).toMatchObject({
    handlers: 1,
  });
  expect((await untilSeen("aave", 3))[2]).toMatchObject({ amountUsd: 7 });
  expect((await node.cell(["call", "scanner", "scan", '{"protocol":"aave"}'])).stderr).toContain("amountUsd");
  expect((await node.cell(["call", "scanner", "found"])).exit).toBe(3);
});

test("failed events are retried, given up, shown, and retried or dropped by hand", async () => {
  await node.deploy(
    "flaky",
    `import { CellError, context, EventHandler, ShardBy } from "cell";
    export default class {
      #isMended = false;
      #seen: string[] = [];
      @EventHandler("job", { retries: 1 }) @ShardBy("kind")
      work({ kind }: { kind: string; at: Date }) {
        const { attempt } = context().event!;
        if (kind === "bad" && !this.#isMended) throw new CellError("INVALID_ARGUMENT", "no \\x1b[31m good");
        if (kind === "never" || (kind === "once" && attempt === 1)) throw new Error("not now");
        this.#seen.push(kind + " " + attempt);
      }
      mend() { this.#isMended = true; }
      all() { return this.#seen; }
    }`,
  );
  const stdin = ["once", "bad", "never"].map((kind) => `{"kind":"${kind}","at":0}\n`).join("");
  const published = await node.ok(["publish", "job", "-", "--json"], { stdin });
  const [, bad, never] = published.stdout.trim().split("\n").map((line) => JSON.parse(line).id as string);
  expect(await untilSeen("flaky", 1)).toEqual(["once 2"]);
  await until(async () => (await statusOf("flaky.work"))?.dead === 2, "two dead letters");
  expect(await node.json<DeadLetter[]>(["events", "dead", "--json"])).toMatchObject([
    { id: bad, handler: "flaky.work", attempts: 1, code: "INVALID_ARGUMENT" },
    { id: never, attempts: 2, error: "not now" },
  ]);
  const listed = (await node.ok(["events", "dead"])).stdout + (await node.ok(["events", "dead", bad!])).stdout;
  expect(listed).toContain('{"kind":"bad","at":"1970-01-01T00:00:00.000Z"}');
  expect(listed).not.toContain("\x1b");

  await node.call("flaky", "mend");
  await node.ok(["events", "retry", bad!]);
  expect((await untilSeen("flaky", 2))[1]).toStartWith("bad");
  await node.ok(["events", "drop", never!]);
  expect(await node.json<unknown[]>(["events", "dead", "--json"])).toEqual([]);
  for (const action of ["dead", "retry", "drop"]) expect((await node.cell(["events", action, never!])).exit).toBe(3);
  expect((await node.cell(["events", "daed"])).stderr).toContain("Did you mean dead?");
});

test("cell run handles the events of a script and of Node, also with experimental decorators", async () => {
  node.write("old/tsconfig.json", '{ "compilerOptions": { "experimentalDecorators": true } }');
  await node.serve(
    "old/notes.ts",
    `import { EventHandler } from "cell";
    export default class {
      private seen: string[] = [];
      @EventHandler("noted") take = (e: { id: bigint; tags: Set<string> }) => { this.seen.push(typeof e.id + e.tags.size); };
      @EventHandler("tick") tick() { this.seen.push("tick"); }
      all() { return this.seen; }
    }`,
  );
  const script = `import { event } from "cell";
    await event<{ id: bigint; tags: Set<string> }>("noted")({ id: 1n, tags: new Set(["a"]) });
    console.log((await event<void>("tick")()).handlers);`;
  expect((await node.ok(["run", node.write("script.ts", script)])).stdout).toBe("1\n");

  await writeSdkPackage(join(node.folder, "app/node_modules/cell"));
  const program = `import { event } from "cell";
    const noted = event("noted");
    await noted({ id: 2n, tags: new Set() });
    await noted({ id: "2", tags: [] }).catch((error) => console.log(error.code));`;
  const ran = await runToEnd(["node", node.write("app/main.mjs", program)], {
    cwd: node.folder,
    env: node.environment(),
  });
  expect(ran).toEqual({ exit: 0, stdout: "INVALID_ARGUMENT\n", stderr: "" });
  expect((await untilSeen("notes", 3)).sort()).toEqual(["bigint0", "bigint1", "tick"]);
});

test("the example is woken by its events, and its test needs no agent", async () => {
  const example = readFileSync(join(import.meta.dir, "../../examples/yields.ts"), "utf8");
  await node.deploy("yields", example);
  await node.ok(["scale", "yields", "0"]);
  await node.ok(["publish", "yield-found", "protocol=maker", "amountUsd=5"]);
  await until(async () => (await statusOf("yields.count"))?.oldestMs === null, "the event to wake the service");
  expect(await node.call<object>("yields", "totals")).toEqual({ maker: 5 });

  const tests = `import { expect, test } from "bun:test";
    import { mockEvent, withContext } from "cell/test";
    import { count, found, scan, totals } from "./yields.ts";
    test("an event that comes twice counts once", async () => {
      using events = mockEvent(found);
      await scan();
      for (const attempt of [1, 2]) withContext({ event: { id: "a", attempt } }, () => count(events.published[0]!));
      expect(totals()).toEqual({ aave: 100 });
    });`;
  await node.ok(["test", node.write("yields.test.ts", tests)], { env: { CELL_HOME: join(node.folder, "empty") } });
  await node.ok(["check", "yields.ts", "flaky.ts", "old/notes.ts"]);
});

test("events that nobody awaits keep their order over a restart, and a stopped handler is shown as such", async () => {
  await node.deploy(
    "tally",
    `import { method } from "cell";
    const seen = new Set<number>();
    export const add = method({ on: "counted", shardBy: "key" }, (e: { key: string; n: number }): { fits: true } => {
      seen.add(e.n);
      return JSON.parse("{}");
    });
    export const all = () => [...seen];`,
  );
  await node.ok(["stop", "tally"]);
  const script = `import { existsSync } from "node:fs";
    import { event } from "cell";
    const counted = event<{ key: string; n: number }>("counted");
    const sent = [];
    for (let n = 0; n < 400 && !existsSync("restarted"); n++) {
      sent.push(counted({ key: "a", n }).then(() => [n], () => []));
      await Bun.sleep(10);
    }
    console.log(JSON.stringify((await Promise.all(sent)).flat()));`;
  const published = node.json<number[]>(["run", node.write("burst.ts", script)]);
  await until(async () => (await statusOf("tally.add"))!.waiting > 0, "the first event");
  await node.ok(["restart", "nucleus"]);
  node.write("restarted", "");
  const acknowledged = await published;
  expect((await node.ok(["events"])).stdout).toMatch(/tally\.add .* stopped\n/);
  await node.ok(["restart", "tally"]);
  await until(async () => (await statusOf("tally.add"))!.oldestMs === null, "the events to be done");
  const seen = await node.call<number[]>("tally", "all");
  expect(seen).toEqual(seen.toSorted((a, b) => a - b));
  expect(seen).toEqual(expect.arrayContaining(acknowledged));
  expect((await statusOf("tally.add"))!.dead).toBe(0);
});

test("a caller that is not the agent cannot pass a call off as an event", async () => {
  const link = await dialUnix(join(node.home, "run/aave@1.sock"));
  const client = createClient(link, { service: "aave", callerService: "nucleus" });
  const event = { id: "made-up-id", attempt: 1, publishedAt: 0 };
  const refused = await rejection(client.call("aave", [{ protocol: "aave", amountUsd: 1 }], { event }));
  await client.close();
  expect(refused.code).toBe("PERMISSION_DENIED");
});

test("a need above the service's own limit is refused", async () => {
  node.write("tight/cell.toml", '[cell]\nname = "tight"\n[cell.capsid]\nmemory = "128MB"\n');
  const { exit, stderr } = await node.cell(["deploy", node.write("tight/tight.ts", AAVE.replace('"1MB"', '"129MB"'))]);
  expect(exit).toBe(1);
  expect(stderr).toContain("tight.ts:6:3: aave: needs.memory is 129 MB, and [cell.capsid] memory allows 128 MB");
});

test("no instance repeats an event while a handler outlasts its timeout, and one that hangs is replaced first", async () => {
  const source = `import { context, method } from "cell";
export const slow = method({ on: "slow-work", timeoutMs: 100 }, async () => {
  console.log("slow " + context().event!.attempt);
  await Bun.sleep(3_000);
});
export const hung = method({ on: "hung-work", timeoutMs: 100 }, async () => {
  console.log("hung " + context().event!.attempt);
  while (context().event!.attempt === 1) console.log("still hung"), await Bun.sleep(200);
});`;
  await node.deploy("overtime", source, ["--instances", "2"]);
  for (const event of ["slow-work", "hung-work"]) await node.ok(["publish", event]);
  const isDone = async (handler: string): Promise<boolean> => {
    const status = await statusOf(handler);
    return status?.waiting === 0 && status.running === 0 && status.dead === 0;
  };
  await until(
    async () => await isDone("overtime.slow") && await isDone("overtime.hung"),
    "both events to be done",
    60_000,
  );
  const { stdout } = await node.ok(["logs", "overtime", "-n", "1000"]);
  expect(stdout.match(/slow \d/g)).toEqual(["slow 1"]);
  expect(stdout.match(/still hung|hung \d/g)!.at(-1)).toBe("hung 2");
});
