import { expect, test } from "bun:test";
import type { Socket } from "node:net";
import { MIB } from "../../base/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { controlMessage, passesPings, PINGS_HEADER } from "../proxy_protocol/mod.ts";
import { answerOf, httpFixtures } from "./testing/served_http.ts";
import { MESSAGE_BYTES_MAX } from "./websocket_frames.ts";

const { serve, rawProgram } = httpFixtures();

function echo(closes: unknown[] = []): object {
  return {
    fetch(request: Request, server: Bun.Server<undefined>) {
      if (request.url.endsWith("/closed")) return new Response("members only", { status: 403 });
      server.upgrade(request, { headers: { "sec-websocket-protocol": "b" } });
      return undefined;
    },
    websocket: {
      message: (socket, data) => data === "bye" ? socket.close(4001, "done") : void socket.send(data),
      close: (_, code, reason) => void closes.push([code, reason]),
    } satisfies Bun.WebSocketHandler<undefined>,
  };
}

/** A program that accepts the handshake and then sends `frames`. `got` has what it has received since. */
async function scripted(frames: string, ...headers: string[]) {
  const got: string[] = [];
  const program = await rawProgram((text, socket: Socket) => {
    const key = /sec-websocket-key: (.*)\r/.exec(text)?.[1];
    if (key === undefined) return void got.push(text);
    const accept = Bun.SHA1.hash(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, "base64");
    socket.write(`HTTP/1.1 101 Go\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n${frames}`, "latin1");
  });
  const socket = serve(program).webSocket("/", ...headers);
  const { head } = (await socket.next())!.response!;
  return { socket, got, head: head! };
}

test("messages, the subprotocol and the program's close pass", async () => {
  const socket = serve({ exported: echo() }).webSocket("/", "sec-websocket-protocol", "a, b");
  const { status, headers } = (await socket.next())!.response!.head!;
  expect([status, headers[headers.indexOf("sec-websocket-protocol") + 1]]).toEqual([101, "b"]);
  for (const [kind, size] of [["text", 0], ["text", 126], ["binary", MIB], ["binary", MESSAGE_BYTES_MAX]] as const) {
    const bytes = Buffer.alloc(size, "abc");
    socket.send({ kind, bytes });
    const { message } = (await socket.next())!;
    expect([message!.kind, bytes.equals(message!.bytes)]).toEqual([kind, true]);
  }
  socket.send({ kind: "text", bytes: Buffer.from("bye") });
  expect((await socket.next())!.message).toEqual({ kind: "close", code: 4001, bytes: Buffer.from("done") });
  expect(await socket.next()).toBeUndefined();
});

test("the program hears the client's close, and 1001 of a client that is gone", async () => {
  const closes: unknown[] = [];
  const web = serve({ exported: echo(closes) });
  const polite = web.webSocket("/");
  const gone = web.webSocket("/");
  await Promise.all([polite.next(), gone.next()]);
  polite.send({ kind: "close", code: 4002, bytes: Buffer.from("enough") });
  await Array.fromAsync(polite.parts);
  await gone.parts.return();
  await until(() => closes.length === 2);
  expect(closes).toEqual([[4002, "enough"], [1001, ""]]);
  expect(web.server.stats().errors).toBe(0);
});

test("the program's refusal is the response", async () => {
  const { parts } = serve({ exported: echo() }).webSocket("/closed");
  expect(await answerOf(parts)).toMatchObject({ status: 403, text: "members only", error: undefined });
});

test("fragments are joined, and a ping between them is answered", async () => {
  const { socket, got } = await scripted("\x01\x02a\xc3\x89\x01p\x80\x02\xa9b");
  expect((await socket.next())!.message).toEqual({ kind: "text", bytes: Buffer.from("aéb") });
  await until(() => got.length > 0);
  expect(got[0]!.slice(0, 2)).toBe("\x8a\x81");
});

test("a caller that offers pings gets the program's, and answers them itself", async () => {
  const { socket, got, head } = await scripted("\x89\x01p", ...PINGS_HEADER);
  expect(passesPings(head)).toBe(true);
  expect((await socket.next())!.message).toEqual(controlMessage({ control: "ping", bytes: Buffer.from("p") }));
  socket.send(controlMessage({ control: "pong", bytes: Buffer.from("own") }));
  await until(() => got.length > 0);
  expect(got[0]!.slice(0, 2)).toBe("\x8a\x83");
});

test.each([
  [1002, "\xc1\x00"],
  [1002, "\x80\x00"],
  [1007, "\x81\x01\xff"],
  [1009, "\x82\x7f\0\0\0\0\x01\0\0\0"],
])("a frame against the rules closes with %d", async (code, frames) => {
  expect((await (await scripted(frames)).socket.next())!.message).toMatchObject({ kind: "close", code });
});
