import { expect, test } from "bun:test";
import { once } from "node:events";
import type { Socket } from "node:net";
import { eachInFolder } from "../../base/testing/mod.ts";
import { asksForTunnel, asUpgrade, type SocketPart } from "../proxy_protocol/mod.ts";
import { answerOf, headOf, httpFixtures, type ServedHttp } from "./testing/served_http.ts";

const SWITCHED = "HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: b\r\nX-Own: 1\r\n\r\n";
const { serve, rawProgram } = httpFixtures();
let folder: string;
eachInFolder((path) => void (folder = path));

/** Asks for an upgrade. The first text is the request's body. */
function upgrade(web: ServedHttp, texts: string[], isEnded = true): AsyncGenerator<SocketPart, void, void> {
  async function* messages(): AsyncGenerator<unknown> {
    yield* texts.map((text) => ({ kind: "binary", bytes: Buffer.from(text) }));
    if (!isEnded) await new Promise(() => {});
  }
  return web.call("webSocket", asUpgrade(headOf("POST", "/go"), "a, b"), messages()) as never;
}

test("the body, the program's choice of protocol, the bytes of both sides and the client's end pass", async () => {
  let got = "";
  const program = await rawProgram((text, socket) => void ((got += text) === text && socket.write(`${SWITCHED}hello`)));
  const [first, ...rest] = await Array.fromAsync(upgrade(serve(program, {}, folder), ["{}", "one", "two"]));
  expect(first!.response!.head).toEqual({ status: 101, headers: ["x-own", "1", "upgrade", "b"] });
  expect(rest.map(({ message }) => Buffer.from(message!.bytes)).join("")).toBe("hello");
  expect(got).toBe(
    "POST /go HTTP/1.1\r\nhost: web\r\ncontent-length: 2\r\nconnection: Upgrade\r\nupgrade: a, b\r\n\r\n{}onetwo",
  );
});

test("a program that refuses gets none of the bytes after the request", async () => {
  let got = "";
  let closed: Promise<unknown> | undefined;
  const program = await rawProgram((text, socket) => {
    got += text;
    closed ??= once(socket, "close");
    socket.write("HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno");
  });
  const answer = await answerOf(upgrade(serve(program), ["", "GET /admin HTTP/1.1\r\n\r\n"]));
  await closed;
  expect([answer.status, answer.text, got.includes("admin")]).toEqual([403, "no", false]);
});

test("a cancelled call closes the program's connection", async () => {
  let own!: Socket;
  const parts = upgrade(serve(await rawProgram((_, socket) => (own = socket).write(SWITCHED))), [""], false);
  await parts.next();
  await Promise.all([once(own, "close"), parts.return()]);
});

test("a default export ends the call without a part or an error, and refuses a GET with a body", async () => {
  const web = serve({ exported: { fetch: ({ headers }: Request) => new Response([...headers.keys()].join()) } });
  expect(await answerOf(upgrade(web, [""]))).toMatchObject({ parts: [], error: undefined });
  expect((await answerOf(web.call("request", headOf("GET", "/find"), Buffer.from("{}")))).status).toBe(400);
});

test("the program behind a single-page site gets the body of a GET", async () => {
  const program = await rawProgram((text, socket) => socket.end(`HTTP/1.0 200 OK\r\n\r\n${text.slice(-2)}`));
  const head = headOf("GET", "/find", "accept", "text/html");
  expect((await answerOf(serve(program, { spa: true }, folder).call("request", head, Buffer.from("{}")))).text).toBe(
    "{}",
  );
});

test("protocols that carry further HTTP requests get no tunnel", () => {
  const protocols = [
    "DERP",
    "SPDY/3.1",
    "http-tunnel",
    "",
    "WebSocket",
    "h2c",
    "tcp, h2c",
    "tcp h2c",
    "h2c-14",
    "HTTP/2.0",
    "TLS/1.2",
  ];
  expect(protocols.filter((one) => asksForTunnel(one, "keep-alive, Upgrade"))).toEqual(protocols.slice(0, 3));
  expect(asksForTunnel("DERP", "close")).toBe(false);
});
