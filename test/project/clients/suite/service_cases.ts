import assert from "node:assert/strict";
import { until } from "../../../harness/mod.ts";
import { WAIT_MS_MAX } from "../../../harness/until.ts";
import { hex, list, unhex } from "./hex_values.ts";
import type { Case, Stage } from "./case_context.ts";
import { failureOf, valueOf } from "./client_process.ts";

/** One-byte items that fit into a stream's first credit. */
const FIRST_CREDIT_ITEMS = 12_484;

async function untilState(stage: Stage, key: string, state: string): Promise<void> {
  await until(async () => unhex(valueOf(await stage.call("state", key))) === state, `the call to be ${state}`);
}

async function assertAdds(stage: Stage): Promise<void> {
  assert.equal(valueOf(await stage.call("add", 1, 2)), "03");
}

const CASES: readonly Case[] = [
  ["error: code, message and data of a method", async (stage) => {
    const data = { at: new Date(5), list: [1.5, null], raw: Uint8Array.of(1) };
    assert.deepEqual(unhex(failureOf(await stage.call("fail", "größe", data), "NOT_FOUND", "größe").data), data);
  }],
  ["call: a megabyte each way", async (stage) => {
    assert.equal(valueOf(await stage.call("blob", 2 ** 20)), hex(new Uint8Array(2 ** 20)));
    assert.equal(valueOf(await stage.call("state", "x".repeat(2 ** 20))), hex("unseen"));
  }],
  ["stream: more items than one credit holds", async (stage) => {
    const items = valueOf(await stage.take(40_000, "count", list(30_000))) as string[];
    assert.deepEqual(items, Array.from({ length: 30_000 }, (_, number) => hex(number)));
  }],
  ["stream: items, and then an error", async (stage) => {
    assert.deepEqual(valueOf(await stage.take(2, "count", list(2, true))), ["00", "01"]);
    failureOf(await stage.program.ask({ do: "take", count: 1 }), "ABORTED", "the stream broke");
  }],
  ["stream: an unread one stops no other call, and leaving cancels it", async (stage) => {
    const key = crypto.randomUUID();
    valueOf(await stage.take(1, "endless", list(key)));
    for (let round = 0; round < 50; round++) await assertAdds(stage);
    const count = 2 * FIRST_CREDIT_ITEMS;
    assert.equal((await stage.program.do({ do: "take", count }) as string[]).length, count);
    await assertAdds(stage);
    await stage.program.do({ do: "leave" });
    await untilState(stage, key, "stopped");
  }],
  ["stream: a parameter with more items than one credit holds", async (stage) => {
    const total = await stage.program.do({ do: "call", method: "total", args: "-", items: list(1, 2), repeat: 15_000 });
    assert.equal(unhex(total), 45_000);
    assert.equal(await stage.program.do({ do: "call", method: "total", args: "-", items: "" }), "00");
  }],
  ["stream: a server that answers early ends the parameter", async (stage) => {
    const command = { do: "call", method: "total", args: list(undefined, 3), items: list(2), repeat: 100_000 };
    assert.equal(unhex(await stage.program.do(command)), 6);
    await assertAdds(stage);
  }],
  ["stream: both ways, with more than the credits and the socket hold", async (stage) => {
    const text = "x".repeat(2000);
    const taken = await stage.take(2000, "prefixed", list(">", undefined), { items: list(text), repeat: 1000 });
    assert.deepEqual(valueOf(taken), Array(1000).fill(hex(`>${text}`)));
  }],
  ["stream: leaving one of both ways", async (stage) => {
    valueOf(await stage.take(1, "prefixed", list(">", undefined), { items: list("x"), repeat: 100_000 }));
    await stage.program.do({ do: "leave" });
    await assertAdds(stage);
  }],
  ["deadline: a call", async (stage) => {
    const answer = await stage.program.ask({ do: "call", method: "hang", args: list("late"), timeoutMs: 50 });
    failureOf(answer, "DEADLINE_EXCEEDED");
    await assertAdds(stage);
  }],
  ["deadline: a stream that never ends", async (stage) => {
    let answer = await stage.take(100, "endless", list("late"), { timeoutMs: 100 });
    while (answer.error === undefined) answer = await stage.program.ask({ do: "take", count: 100 });
    failureOf(answer, "DEADLINE_EXCEEDED");
  }],
  ["cancel: the server stops the call, and the client goes on", async (stage) => {
    const key = crypto.randomUUID();
    await stage.program.do({ do: "start", key });
    await untilState(stage, key, "running");
    await stage.program.do({ do: "cancel" });
    await untilState(stage, key, "stopped");
  }],
  ["load: threads share a client, and each gets its own answers", async (stage) => {
    await stage.program.do({ do: "load", threads: 8 });
    for (let round = 0; round < 100; round++) await assertAdds(stage);
    assert.ok(await stage.program.do({ do: "unload" }) as number > 0);
  }],
];

/** Calls of the real service `suite`, run by hand and deployed. */
export const SERVICE_CASES: readonly Case[] = [
  ...CASES.map(([name, run]): Case => [name, (stage) => stage.open("suite").then(() => run(stage))]),
  ["deployed: the agent wakes a service in a home of 150 characters", async (stage) => {
    const { services, services: { longHome: home } } = stage;
    const service = await services.deploy("--instances", "0");
    await stage.open("suite", { home, service });
    await assertAdds(stage);
    await services.cell(["rm", service], home);
    await stage.open("suite", { home, service: "nobody" });
    failureOf(await stage.call("add", 1, 2), "NOT_FOUND", "nobody");
  }],
  ["another node: calls, errors and streams cross a bridge", async (stage) => {
    await stage.open("suite", { home: await stage.services.homeAcrossBridge() });
    // The first call may wait for a bridge to start.
    assert.equal(await stage.program.do({ do: "call", method: "add", args: list(1, 2), timeoutMs: WAIT_MS_MAX }), "03");
    failureOf(await stage.call("fail", "far away", null), "NOT_FOUND", "far away");
    const text = "x".repeat(2000);
    const taken = await stage.take(400, "prefixed", list(">", undefined), { items: list(text), repeat: 300 });
    assert.deepEqual(valueOf(taken), Array(300).fill(hex(`>${text}`)));
  }],
  ["deployed: no call fails while the service is swapped, to another species too", async (stage) => {
    const { services, services: { longHome: home } } = stage;
    const service = await services.deploy();
    await stage.open("suite", { home, service });
    await stage.program.do({ do: "load", threads: 4 });
    // The new method comes first, so every index changes.
    for (const more of ["console.log('swapped');", "export const aaa = (a: number, b: number) => a - b - 1;"]) {
      await services.cell(["swap", service, services.suiteWith("next.ts", more), "--observe", "1ms"], home);
      await assertAdds(stage);
    }
    assert.ok(await stage.program.do({ do: "unload" }) as number > 0);
    await services.cell(["rm", service], home);
  }],
];
