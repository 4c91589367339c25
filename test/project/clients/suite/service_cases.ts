import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { MINUTE } from "../../../../lib/base/mod.ts";
import { until } from "../../../harness/mod.ts";
import { WAIT_MS_MAX } from "../../../harness/until.ts";
import { hex, list, unhex } from "./hex_values.ts";
import type { Case, CaseContext } from "./case_context.ts";
import { failureOf, valueOf } from "./client_process.ts";

/** One-byte items that fit into a stream's first credit. */
const FIRST_CREDIT_ITEMS = 12_484;

async function untilState(context: CaseContext, key: string, state: string): Promise<void> {
  await until(async () => unhex(valueOf(await context.call("state", key))) === state, `the call to be ${state}`);
}

async function assertAdds(context: CaseContext): Promise<void> {
  assert.equal(valueOf(await context.call("add", 1, 2)), "03");
}

const CASES: readonly Case[] = [
  ["error: code, message and data of a method", async (context) => {
    const data = { at: new Date(5), list: [1.5, null], raw: Uint8Array.of(1) };
    assert.deepEqual(unhex(failureOf(await context.call("fail", "größe", data), "NOT_FOUND", "größe").data), data);
  }],
  ["call: a megabyte each way", async (context) => {
    assert.equal(valueOf(await context.call("blob", 2 ** 20)), hex(new Uint8Array(2 ** 20)));
    assert.equal(valueOf(await context.call("state", "x".repeat(2 ** 20))), hex("unseen"));
  }],
  ["stream: more items than one credit holds", async (context) => {
    const items = valueOf(await context.take(40_000, "count", list(30_000))) as string[];
    assert.deepEqual(items, Array.from({ length: 30_000 }, (_, number) => hex(number)));
  }],
  ["stream: items, and then an error", async (context) => {
    assert.deepEqual(valueOf(await context.take(2, "count", list(2, true))), ["00", "01"]);
    failureOf(await context.program.ask({ do: "take", count: 1 }), "ABORTED", "the stream broke");
  }],
  ["stream: an unread one stops no other call, and leaving cancels it", async (context) => {
    const key = crypto.randomUUID();
    valueOf(await context.take(1, "endless", list(key)));
    for (let round = 0; round < 50; round++) await assertAdds(context);
    const count = 2 * FIRST_CREDIT_ITEMS;
    assert.equal((await context.program.do({ do: "take", count }) as string[]).length, count);
    await assertAdds(context);
    await context.program.do({ do: "leave" });
    await untilState(context, key, "stopped");
  }],
  ["stream: a parameter with more items than one credit holds", async (context) => {
    const total = await context.program.do({
      do: "call",
      method: "total",
      args: "-",
      items: list(1, 2),
      repeat: 15_000,
    });
    assert.equal(unhex(total), 45_000);
    assert.equal(await context.program.do({ do: "call", method: "total", args: "-", items: "" }), "00");
  }],
  ["stream: a server that answers early ends the parameter", async (context) => {
    const command = { do: "call", method: "total", args: list(undefined, 3), items: list(2), repeat: 100_000 };
    assert.equal(unhex(await context.program.do(command)), 6);
    await assertAdds(context);
  }],
  ["stream: both ways, with more than the credits and the socket hold", async (context) => {
    const text = "x".repeat(2000);
    const taken = await context.take(2000, "prefixed", list(">", undefined), { items: list(text), repeat: 1000 });
    assert.deepEqual(valueOf(taken), Array(1000).fill(hex(`>${text}`)));
  }],
  ["stream: leaving one of both ways", async (context) => {
    valueOf(await context.take(1, "prefixed", list(">", undefined), { items: list("x"), repeat: 100_000 }));
    await context.program.do({ do: "leave" });
    await assertAdds(context);
  }],
  ["deadline: a call", async (context) => {
    const answer = await context.program.ask({ do: "call", method: "hang", args: list("late"), timeoutMs: 50 });
    failureOf(answer, "DEADLINE_EXCEEDED");
    await assertAdds(context);
  }],
  ["deadline: a stream that never ends", async (context) => {
    let answer = await context.take(100, "endless", list("late"), { timeoutMs: 100 });
    while (answer.error === undefined) answer = await context.program.ask({ do: "take", count: 100 });
    failureOf(answer, "DEADLINE_EXCEEDED");
  }],
  ["cancel: the server stops the call, and the client goes on", async (context) => {
    const key = crypto.randomUUID();
    await context.program.do({ do: "start", key });
    await untilState(context, key, "running");
    await context.program.do({ do: "cancel" });
    await untilState(context, key, "stopped");
  }],
  ["load: threads share a client, and each gets its own answers", async (context) => {
    await context.program.do({ do: "load", threads: 8 });
    for (let round = 0; round < 100; round++) await assertAdds(context);
    assert.ok(await context.program.do({ do: "unload" }) as number > 0);
  }],
];

/** Calls of the real service `suite`, run by hand and deployed. */
export const SERVICE_CASES: readonly Case[] = [
  ...CASES.map(([name, run]): Case => [name, (context) => context.open("suite").then(() => run(context))]),
  ["deployed: the agent wakes a service in a home of 150 characters", async (context) => {
    const { services, services: { longHome: home } } = context;
    const service = await services.deploy("--instances", "0");
    await context.open("suite", { home, service });
    await assertAdds(context);
    await services.cell(["rm", service], home);
    await context.open("suite", { home, service: "nobody" });
    failureOf(await context.call("add", 1, 2), "NOT_FOUND", "nobody");
  }],
  ["another node: calls, errors and streams cross a bridge", async (context) => {
    await context.open("suite", { home: await context.services.homeAcrossBridge() });
    // The first call may wait for a bridge to start.
    assert.equal(
      await context.program.do({ do: "call", method: "add", args: list(1, 2), timeoutMs: WAIT_MS_MAX }),
      "03",
    );
    failureOf(await context.call("fail", "far away", null), "NOT_FOUND", "far away");
    const text = "x".repeat(2000);
    const taken = await context.take(400, "prefixed", list(">", undefined), { items: list(text), repeat: 300 });
    assert.deepEqual(valueOf(taken), Array(300).fill(hex(`>${text}`)));
  }],
  ["kept: a connected client gives a canary of other types its share, also beside a replica", async (context) => {
    const { services } = context;
    const home = await services.homeAcrossBridge();
    const service = "tried";
    const deploy = (file: string, ...flags: string[]) =>
      services.cell(["deploy", file, "--name", service, ...flags], home);
    await deploy(services.suiteWith("first.ts", ""), "--keep", "every-node");
    await context.open("suite", { home, service });
    await assertAdds(context);
    // The new method changes every index, and the canary subtracts.
    const canary = services.suiteWith("canary.ts", "export const aaa = () => 0;");
    writeFileSync(canary, readFileSync(canary, "utf8").replace("a + b", "a - b"));
    await deploy(canary, "--canary", "25%", "--observe", "10m", "--detach");
    const countCanaryAnswers = async (): Promise<number> => {
      const call = { do: "call", method: "add", args: list(2, 1), timeoutMs: WAIT_MS_MAX };
      let count = 0;
      for (let round = 0; round < 40; round++) count += Number(await context.program.do(call) === "01");
      return count;
    };
    await until(async () => await countCanaryAnswers() === 10, "a quarter of the calls", 2 * MINUTE);
    failureOf(await context.call("fail", "by proxy", null), "NOT_FOUND", "by proxy");
    const taken = await context.take(400, "prefixed", list(">", undefined), { items: list("x"), repeat: 300 });
    assert.deepEqual(valueOf(taken), Array(300).fill(hex(">x")));
    await services.cell(["rollback", service], home);
    await until(async () => await countCanaryAnswers() === 0, "the end of the canary");
    await services.cell(["rm", service], home);
  }],
  ["deployed: no call fails while the service is swapped, to another species too", async (context) => {
    const { services, services: { longHome: home } } = context;
    const service = await services.deploy();
    await context.open("suite", { home, service });
    await context.program.do({ do: "load", threads: 4 });
    // The new method comes first, so every index changes.
    for (const more of ["console.log('swapped');", "export const aaa = (a: number, b: number) => a - b - 1;"]) {
      await services.cell(["swap", service, services.suiteWith("next.ts", more), "--observe", "1ms"], home);
      await assertAdds(context);
    }
    assert.ok(await context.program.do({ do: "unload" }) as number > 0);
    await services.cell(["rm", service], home);
  }],
];
