import assert from "node:assert/strict";
import { once } from "node:events";
import type { Socket } from "node:net";
import framesFile from "../../../../docs/vectors/frames.json" with { type: "json" };
import { Flag, HEADER_BYTES, Kind } from "../../../../lib/net/wire/mod.ts";
import { hex, list, unhex } from "./hex_values.ts";
import { waitWithTimeout } from "./wait_with_timeout.ts";
import { frame, type Received, reply } from "./scripted_server.ts";
import type { Case, CaseContext } from "./case_context.ts";
import { failureOf, valueOf } from "./client_process.ts";

/** The bytes of a golden frame, with the id of another call if one is given. */
function golden(name: string, callId?: number): Buffer {
  const bytes = Buffer.from(framesFile.frames.find((entry) => entry.name === name)!.hex, "hex");
  if (callId !== undefined) bytes.writeUInt32LE(callId, 8);
  return bytes;
}

function payloadOf(name: string): string {
  return golden(name).toString("hex", HEADER_BYTES);
}

function replyGolden({ socket, callId }: Received, ...names: string[]): void {
  for (const name of names) socket.write(golden(name, callId));
}

async function closed(socket: Socket): Promise<void> {
  if (!socket.closed) {
    await waitWithTimeout(once(socket, "close").catch(() => {}), "the client to close the connection");
  }
}

/** A call of `add` that the server has received and not answered. */
async function openCall(context: CaseContext) {
  const server = await context.scripted("suite");
  const answer = context.call("add", 1, 2);
  return { server, answer, request: await server.next() };
}

/** What a server must not send during a call with a single result. */
const VIOLATIONS: readonly (readonly [string, (callId: number) => Buffer])[] = [
  ...framesFile.refused.map(({ name, hex }) => [name, () => Buffer.from(hex, "hex")] as const),
  ...framesFile.frames.filter(({ kind, from }) => kind === "upgrade" && from === "server")
    .map(({ name }) => [`${name}, not asked for`, () => golden(name)] as const),
  ["an item for a single result", (callId) => frame(Kind.item, callId, "03")],
  ["an end for a single result", (callId) => frame(Kind.end, callId)],
  ["a credit that is no integer", (callId) => frame(Kind.credit, callId, "a178")],
];

const violationCases = VIOLATIONS.filter(([name]) => !name.includes("4,294,967,295")).map(([name, bytes]): Case => [
  `violation: ${name}`,
  async (context) => {
    const { server, answer, request } = await openCall(context);
    // Some vectors are a header alone; a reader may wait for the payload.
    const sent = bytes(request.callId);
    request.socket.write(Buffer.concat([sent], HEADER_BYTES + sent.readUInt32LE(0)));
    failureOf(await answer, "INTERNAL");
    await closed(request.socket);
    const next = context.call("add", 1, 2);
    reply(await server.next(), Kind.response, "03");
    assert.equal(valueOf(await next), "03");
  },
]);

/** The golden frames, and frames that no server of this project sends. */
export const FRAME_CASES: readonly Case[] = [
  ...violationCases,
  ["frame: a request that claims 4 GiB", async (context) => {
    const { answer, request } = await openCall(context);
    request.socket.end(Buffer.from(framesFile.refused.at(-1)!.hex, "hex"));
    assert.match((await answer).error!.code, /INTERNAL|UNAVAILABLE/);
  }],
  ["frame: a call, and its result byte by byte", async (context) => {
    const { answer, request } = await openCall(context);
    const expected = golden("a call without metadata");
    assert.deepEqual(
      [request.last8, request.payload],
      [expected.toString("hex", 12, HEADER_BYTES), expected.toString("hex", HEADER_BYTES)],
    );
    for (const byte of golden("its result", request.callId)) {
      await new Promise((resolve) => request.socket.write(Uint8Array.of(byte), () => setImmediate(resolve)));
    }
    assert.equal(valueOf(await answer), "03");
  }],
  ["frame: a call with a deadline", async (context) => {
    const server = await context.scripted("suite");
    const answer = context.program.ask({ do: "call", method: "add", args: list(1, 2), timeoutMs: 600_000 });
    const request = await server.next();
    const { deadlineMs = 0, payload } = request;
    assert.ok(deadlineMs > 1000 && deadlineMs <= 600_000, `a deadline of ${deadlineMs}`);
    assert.deepEqual(unhex(payload), [1, 2]);
    replyGolden(request, "its result");
    valueOf(await answer);
  }],
  ["frame: an error with data", async (context) => {
    const { answer, request } = await openCall(context);
    replyGolden(request, "an error with data");
    const { retryable, data } = failureOf(await answer, "NOT_FOUND", "no such user");
    assert.deepEqual([retryable, unhex(data)], [false, { id: 7 }]);
  }],
  ["frame: an error of a later version", async (context) => {
    const { answer, request } = await openCall(context);
    reply(request, Kind.error, hex({ later: [1], code: "TOO_HOT", message: 'größe "\n' }));
    assert.equal(failureOf(await answer, "UNKNOWN", 'größe "\n').retryable, false);
  }],
  ["frame: an error that is no map", async (context) => {
    const { answer, request } = await openCall(context);
    reply(request, Kind.error, "c1");
    failureOf(await answer, "INTERNAL");
  }],
  ["frame: a call that was refused is made again", async (context) => {
    const { server, answer, request } = await openCall(context);
    request.socket.write(golden("goaway: the server stops", request.callId - 1));
    replyGolden(request, "a call that was refused and may be made again");
    replyGolden(await server.next(), "its result");
    assert.equal(valueOf(await answer), "03");
  }],
  ["frame: items, the last item, and the end", async (context) => {
    const server = await context.scripted("suite");
    for (const [last, items] of [["an item that is the last one", 2], ["the end of a streamed result", 1]] as const) {
      const taken = context.take(5, "count", list(2));
      replyGolden(await server.next(), "an item of a streamed result", last);
      assert.deepEqual(valueOf(await taken), ["00", "01"].slice(0, items));
      await context.program.do({ do: "leave" });
    }
  }],
  ["frame: a response for a streamed result", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(1, "count", list(2));
    replyGolden(await server.next(), "its result");
    failureOf(await taken, "INTERNAL");
  }],
  ["frame: an item that does not fit cancels its stream", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(1, "count", list(2));
    const request = await server.next();
    reply(request, Kind.item, hex("x"));
    failureOf(await taken, "INTERNAL", "item:");
    assert.equal((await server.next(Kind.cancel)).callId, request.callId);
  }],
  ["frame: the items of a stream parameter, and their end", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(1, "prefixed", list("", undefined), { items: list("x") });
    const request = await server.next();
    const item = await server.next(Kind.item);
    assert.deepEqual([item.callId, item.payload], [request.callId, payloadOf("an item of a stream parameter")]);
    if (item.flags !== Flag.last) await server.next(Kind.end);
    replyGolden(request, "the end of a streamed result");
    assert.deepEqual(valueOf(await taken), []);
  }],
  ["frame: a client sends items while it has credit, and until the server cancels", async (context) => {
    const server = await context.scripted("suite");
    const items = list("x".repeat(997));
    const taken = context.take(1, "prefixed", list("", undefined), { items, repeat: 1000 });
    const request = await server.next();
    const expectItems = async (count: number): Promise<void> => {
      for (let index = 0; index < count; index++) await server.next(Kind.item);
      await server.settled(request.socket);
      assert.deepEqual(server.unread.map(({ kind }) => kind), []);
    };
    await expectItems(258);
    reply(request, Kind.credit, payloadOf("131,580 bytes of credit"));
    await expectItems(129);
    replyGolden(request, "no further items are read");
    reply(request, Kind.credit, payloadOf("131,580 bytes of credit"));
    await expectItems(0);
    replyGolden(request, "the end of a streamed result");
    valueOf(await taken);
  }],
  ["frame: a client gives credit for the items that were taken", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(130, "prefixed", list("", undefined), { items: "" });
    const request = await server.next();
    for (let index = 0; index < 258; index++) reply(request, Kind.item, hex("x".repeat(997)));
    valueOf(await taken);
    let credit = 0;
    while (credit < 2 ** 17) credit += unhex((await server.next(Kind.credit)).payload) as number;
    assert.ok(credit <= 130 * 1020, `a credit of ${credit}`);
  }],
  ["frame: an item without credit", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(1, "count", list(2));
    const request = await server.next();
    reply(request, Kind.item, "00");
    valueOf(await taken);
    // A client that reads only during a call needs one.
    const answer = context.call("add", 1, 2);
    await server.next();
    request.socket.write(Buffer.concat(Array(13_000).fill(frame(Kind.item, request.callId, "00"))));
    failureOf(await answer, "INTERNAL");
  }],
  ["frame: ping and pong", async (context) => {
    const { server, answer, request } = await openCall(context);
    request.socket.write(Buffer.concat([golden("pong"), golden("ping")]));
    const { callId, last8 } = await server.next(Kind.pong);
    assert.deepEqual([callId, last8], [11, golden("pong").toString("hex", 12)]);
    replyGolden(request, "its result");
    valueOf(await answer);
  }],
  ["frame: those of a call that is over are ignored", async (context) => {
    const { server, answer, request } = await openCall(context);
    replyGolden(request, "its result");
    valueOf(await answer);
    const next = context.call("add", 1, 2);
    const second = await server.next();
    replyGolden(request, "an error with data", "no further items are read");
    replyGolden(second, "its result");
    assert.equal(valueOf(await next), "03");
  }],
  ["frame: an answer beyond 16 MiB ends its call alone", async (context) => {
    const { server, answer, request } = await openCall(context);
    reply(request, Kind.response, "00".repeat(2 ** 24 + 1));
    failureOf(await answer, "RESOURCE_EXHAUSTED");
    const next = context.call("add", 1, 2);
    replyGolden(await server.next(), "its result");
    assert.deepEqual([valueOf(await next), server.sockets.length], ["03", 1]);
  }],
  ["frame: after a goaway a call is finished, and the next one connects again", async (context) => {
    const { server, answer, request } = await openCall(context);
    replyGolden(request, "goaway: the server stops", "its result");
    assert.equal(valueOf(await answer), "03");
    const next = context.call("add", 1, 2);
    const second = await server.next();
    assert.notEqual(second.socket, request.socket);
    replyGolden(second, "its result");
    valueOf(await next);
    await closed(request.socket);
  }],
];
