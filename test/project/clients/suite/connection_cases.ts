import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { canonicalMethod, parseMethod } from "../../../../lib/schema/mod.ts";
import { Kind } from "../../../../lib/net/wire/mod.ts";
import { hex, list, unhex } from "./hex_values.ts";
import { frame, reply, Reserved, type ScriptedServer } from "./scripted_server.ts";
import type { Case, CaseContext } from "./case_context.ts";
import { type Answer, failureOf, valueOf } from "./client_process.ts";

const OTHER_SPECIES = "0123456789abcdef";

/** Calls `add` and has this server answer it. */
async function answeredBy(context: CaseContext, server: ScriptedServer): Promise<void> {
  const answer = context.call("add", 1, 2);
  reply(await server.next(), Kind.response, "03");
  assert.equal(valueOf(await answer), "03");
}

/** Fails each request with an error until the call is over. Resolves with the number of requests. */
async function attempts(server: ScriptedServer, answer: Promise<Answer>, error: object): Promise<number> {
  for (let count = 0;; count++) {
    const request = await Promise.race([server.next(), answer.then(() => undefined)]);
    if (request === undefined) return count;
    reply(request, Kind.error, hex({ message: "no", ...error }));
  }
}

const goawayCases = [["permission", "PERMISSION_DENIED"], ["protocol", "INTERNAL"], ["of a later version", "INTERNAL"]]
  .map(([reason, code]): Case => [`connection: a goaway with the reason ${reason}`, async (context) => {
    const server = await context.scripted("suite");
    const answer = context.call("add", 1, 2);
    const { socket, callId } = await server.next();
    socket.end(frame(Kind.goaway, callId, hex({ reason, message: "go away" })));
    failureOf(await answer, code!);
  }]);

/** Finding a service, negotiating, and repeating calls. */
export const CONNECTION_CASES: readonly Case[] = [
  ...goawayCases,
  ["connection: it opens at connect(), is shared, and ends at close()", async (context) => {
    const server = await context.scripted("suite");
    assert.equal(server.sockets.length, 0);
    await context.program.do({ do: "connect" });
    assert.equal(server.sockets.length, 1);
    await context.program.do({ do: "connect" });
    await answeredBy(context, server);
    await context.program.do({ do: "close" });
    await context.program.do({ do: "close" });
    failureOf(await context.call("add", 1, 2), "CANCELLED");
    assert.equal(server.sockets.length, 1);
  }],
  ["connection: a service that nobody has", async (context) => {
    await context.open("suite", { service: "nobody" });
    failureOf(await context.call("add", 1, 2), "NOT_FOUND", "nobody");
    await context.open("suite", { home: join(context.home, "missing") });
    failureOf(await context.program.ask({ do: "connect" }), "NOT_FOUND");
  }],
  ["connection: a folder run/ that others may enter", async (context) => {
    const server = await context.scripted("suite");
    chmodSync(context.home, 0o755);
    chmodSync(join(context.home, "run"), 0o777);
    failureOf(await context.call("add", 1, 2), "PERMISSION_DENIED", context.home);
    assert.equal(server.sockets.length, 0);
  }],
  ["connection: a server of another protocol", async (context) => {
    await context.scripted("suite", { hello: { protocol: 2 } });
    failureOf(await context.call("add", 1, 2), "FAILED_PRECONDITION", "protocol");
  }],
  ["connection: an instance of the client's species comes before a newer one", async (context) => {
    const { suite } = context.services.schemas;
    await context.serve(suite, { instance: { number: 1, release: 2 }, hello: { species: OTHER_SPECIES } });
    await answeredBy(context, await context.scripted("suite", { instance: { number: 2, release: 1 } }));
  }],
  ["connection: another species is asked once for each method", async (context) => {
    const server = await context.scripted("types", { hello: { species: OTHER_SPECIES } });
    const { methods, types } = context.services.schemas.types;
    const tree = { label: "a", children: [] };
    for (const isFirst of [true, false]) {
      const answer = context.call("tree", tree);
      if (isFirst) {
        const negotiation = await server.next();
        assert.equal(negotiation.method, Reserved.negotiate);
        const asked = parseMethod((unhex(negotiation.payload) as unknown[])[0]);
        assert.equal(asked.name, "tree");
        assert.equal(canonicalMethod(asked.method, asked.types), canonicalMethod(methods["tree"]!, types));
        reply(negotiation, Kind.response, hex({ method: 300 }));
      }
      const request = await server.next();
      assert.deepEqual([request.method, request.last8], [300, methods["tree"]!.gene]);
      reply(request, Kind.response, hex(tree));
      assert.deepEqual(unhex(valueOf(await answer)), tree);
    }
  }],
  ["connection: a method that the real server lacks", async (context) => {
    await context.open("suite", { service: "types" });
    failureOf(await context.call("add", 1, 2), "NOT_FOUND", "add");
  }],
  ["connection: a method that does not fit", async (context) => {
    const server = await context.scripted("suite", { hello: { species: OTHER_SPECIES } });
    const answer = context.call("add", 1, 2);
    await attempts(server, answer, { code: "FAILED_PRECONDITION", message: "a is text now", data: { started: false } });
    failureOf(await answer, "FAILED_PRECONDITION", "a is text now");
  }],
  ["connection: a request beyond the server's limit is not sent", async (context) => {
    const server = await context.scripted("suite", { hello: { messageBytesMax: 1000 } });
    failureOf(await context.call("state", "x".repeat(1000)), "RESOURCE_EXHAUSTED");
    await answeredBy(context, server);
    assert.deepEqual([server.unread.length, server.sockets.length], [0, 1]);
  }],
  ["connection: calls beyond the server's limit wait", async (context) => {
    const server = await context.scripted("suite", { hello: { connectionCallsMax: 1 } });
    await context.program.do({ do: "start", key: "first" });
    const first = await server.next();
    const answer = context.program.ask({ do: "call", method: "add", args: list(1, 2), timeoutMs: 100 });
    failureOf(await answer, "DEADLINE_EXCEEDED");
    assert.deepEqual(server.unread.filter(({ socket }) => socket === first.socket).map(({ kind }) => kind), []);
    await context.program.do({ do: "cancel" });
    await answeredBy(context, server);
  }],
  ["repeat: not a call that was lost and may have run", async (context) => {
    const server = await context.scripted("suite");
    const answer = context.call("add", 1, 2);
    (await server.next()).socket.destroy();
    assert.equal(failureOf(await answer, "UNAVAILABLE").retryable, true);
    await answeredBy(context, server);
  }],
  ["repeat: a lost call that is idempotent", async (context) => {
    const server = await context.scripted("suite");
    const answer = context.call("state", "key");
    (await server.next()).socket.destroy();
    reply(await server.next(), Kind.response, hex("unseen"));
    assert.equal(valueOf(await answer), hex("unseen"));
  }],
  ["repeat: a call that is newer than the goaway", async (context) => {
    const server = await context.scripted("suite");
    const answer = context.call("add", 1, 2);
    const { socket, callId } = await server.next();
    socket.end(frame(Kind.goaway, callId - 1, hex({ reason: "draining", message: "stopping" })));
    reply(await server.next(), Kind.response, "03");
    assert.equal(valueOf(await answer), "03");
  }],
  ["repeat: a connection that ended between two calls costs none", async (context) => {
    const server = await context.scripted("suite");
    await answeredBy(context, server);
    const socket = server.sockets[0]!;
    await new Promise((resolve) => socket.once("close", resolve).destroy());
    await answeredBy(context, server);
  }],
  ...([
    ["add", [1, 2], { code: "UNAVAILABLE" }, 1],
    ["state", ["key"], { code: "ABORTED" }, 1],
    ["add", [1, 2], { code: "RESOURCE_EXHAUSTED", retryable: true, data: { started: false, retryAfterMs: 1 } }, 3],
  ] as const).map(([method, args, error, count]): Case => [
    `repeat: ${method} is attempted ${count} times at ${error.code}`,
    async (context) => {
      const server = await context.scripted("suite");
      const answer = context.call(method, ...args);
      assert.equal(await attempts(server, answer, error), count);
      failureOf(await answer, error.code);
    },
  ]),
  ["repeat: an idempotent call has three attempts", async (context) => {
    const server = await context.scripted("suite");
    const answer = context.call("state", "key");
    for (let attempt = 0; attempt < 3; attempt++) (await server.next()).socket.destroy();
    failureOf(await answer, "UNAVAILABLE");
    assert.equal(server.unread.length, 0);
  }],
  ["repeat: a stream that did not start", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(2, "count", list(1));
    const first = await server.next();
    first.socket.write(frame(Kind.goaway, first.callId - 1, hex({ reason: "draining", message: "stopping" })));
    reply(first, Kind.error, hex({ code: "UNAVAILABLE", message: "no", data: { started: false } }));
    const request = await server.next();
    reply(request, Kind.item, "00");
    reply(request, Kind.end);
    assert.deepEqual(valueOf(await taken), ["00"]);
  }],
  ["repeat: not a stream whose connection is lost", async (context) => {
    const server = await context.scripted("suite");
    const taken = context.take(1, "count", list(2));
    const request = await server.next();
    reply(request, Kind.item, "00");
    valueOf(await taken);
    request.socket.destroy();
    failureOf(await context.program.ask({ do: "take", count: 1 }), "UNAVAILABLE");
  }],
  ["deadline: a server that says nothing is sent a cancel", async (context) => {
    const server = await context.scripted("suite");
    // The deadline may pass before the request is sent; then the next call has more time.
    for (let timeoutMs = 50; !server.unread.some(({ kind }) => kind === Kind.request); timeoutMs *= 2) {
      const answer = await context.program.ask({ do: "call", method: "add", args: list(1, 2), timeoutMs });
      failureOf(answer, "DEADLINE_EXCEEDED");
    }
    const { callId } = await server.next();
    while ((await server.next(Kind.cancel)).callId !== callId);
  }],
];
