import { expect, test } from "bun:test";
import type { Socket } from "node:net";
import { CellError, MIB, unserved } from "../../base/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { answerOf, headOf, httpFixtures } from "./testing/served_http.ts";

const { serve, rawProgram } = httpFixtures();
const HI = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi";
const NEVER = new AbortController().signal;

test("a program gets the request as it is, and its small answer is one part", async () => {
  const got: string[] = [];
  const web = serve(await rawProgram((text, socket) => (got.push(text), socket.write(HI))));
  const { parts } = await web.get("/a/../b?c", "x", "1", "x", "\xe9", "connection", "close", "content-length", "3");
  expect(parts).toMatchObject([{ head: { status: 200, headers: ["content-length", "2"] }, isLast: true }]);
  await web.post("/", "abc");
  expect(got).toEqual([
    "GET /a/../b?c HTTP/1.1\r\nhost: web\r\nx: 1\r\nx: \xe9\r\n\r\n",
    "POST / HTTP/1.1\r\nhost: web\r\ncontent-length: 3\r\n\r\nabc",
  ]);
});

test("a framework's page about an outage is replaced, and the program's own 503 is not", async () => {
  const outage: Error & { headers?: object } = unserved(new CellError("NOT_FOUND", "ask attic"), "notes");
  // Express copies the error's headers, and shows its message.
  const copied = Object.entries(outage.headers ?? {}).map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const page = (headers: string, body = "ask attic"): string =>
    `HTTP/1.1 503 No\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;
  const ofExpress = "Content-Security-Policy: default-src 'none'\r\nContent-Type: text/html; charset=utf-8\r\n";
  const pages: Record<string, string> = {
    "/": page(`${copied}${ofExpress}Access-Control-Allow-Origin: *\r\nContent-Encoding: gzip\r\n`),
    "/fastify": page(copied, '{"statusCode":503,"code":"NOT_FOUND","message":"ask attic"}'),
    "/own-error": page(ofExpress),
    "/own-handler": page(copied),
  };
  const web = serve(await rawProgram((text, socket) => socket.write(pages[text.split(" ")[1]!]!)));
  const headers = Object.entries({
    "retry-after": "5",
    "access-control-allow-origin": "*",
    "content-type": "text/plain;charset=utf-8",
    "content-length": "24",
    "proxy-connection": "notes, which it needs, is not available",
  }).flat();
  const plain = { status: 503, text: "503 Service Unavailable\n", parts: [{ head: { headers } }] };
  expect(await web.get("/")).toMatchObject(plain);
  expect((await web.get("/fastify")).text).toBe(plain.text);
  for (const path of ["/own-error", "/own-handler"]) {
    expect(await web.get(path)).toMatchObject({ status: 503, text: "ask attic" });
  }
});

test("a head that could be read as another request never reaches the program", async () => {
  const got: string[] = [];
  const web = serve(await rawProgram((text, socket) => (got.push(text), socket.write(HI))));
  const answers = await Promise.all([
    web.get("/a b"),
    web.get("/", "a", "b\r\nc: d"),
    web.get("/", "a b", "c"),
    web.get("/", "a", "\u010a"),
    web.get("/", "odd"),
    web.get("/", "host", "other"),
    web.post("/", "abc", "content-length", "2"),
    web.post("/", "abc", "content-length", "3", "content-length", "3"),
    answerOf(web.call("get", headOf("DELETE", "/"))),
  ]);
  expect(new Set(answers.map(({ error }) => error?.code))).toEqual(new Set(["INVALID_ARGUMENT"]));
  expect(got).toEqual([]);
});

test.each(["abc d", "ab"])(
  "an upload of another length than its own is never complete: %j",
  async (chunks) => {
    let got = "";
    const web = serve(await rawProgram((text) => got += text));
    const body = chunks.split(" ").map((chunk) => Buffer.from(chunk));
    const { error } = await answerOf(web.call("upload", headOf("PUT", "/", "content-length", "3"), body));
    expect(error?.code).toBe("INVALID_ARGUMENT");
    expect(got).not.toContain("abc");
  },
);

test("an upload and its answer stream at once", async () => {
  using echo = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: (request) => new Response(request.body) });
  const web = serve({ port: echo.port! });
  const answered = Promise.withResolvers<void>();
  async function* body() {
    yield Buffer.from("first");
    await answered.promise;
    for (let i = 0; i < 8; i++) yield Buffer.alloc(MIB);
  }
  let bytes = 0;
  for await (const part of web.call("upload", headOf("PUT", "/"), body())) {
    bytes += part.bytes.length;
    if (bytes > 0) answered.resolve();
  }
  expect(bytes).toBe(5 + 8 * MIB);
});

test("an answer before the end of the upload is delivered", async () => {
  const refusal = "HTTP/1.1 413 Too Large\r\nContent-Length: 2\r\n\r\nno";
  const web = serve(await rawProgram((_, socket) => socket.writable && socket.end(refusal)));
  function* endless() {
    for (;;) yield Buffer.alloc(65536);
  }
  expect(await answerOf(web.call("upload", headOf("PUT", "/"), endless()))).toMatchObject({ status: 413, text: "no" });
});

test("a head passes without its body, and a client that leaves closes the connection and is no error", async () => {
  let socket!: Socket;
  const web = serve(await rawProgram((_, own) => (socket = own).write("HTTP/1.0 200 OK\r\n\r\n")));
  const parts = web.call("get", headOf("GET", "/events"));
  expect((await parts.next()).value).toMatchObject({ head: { status: 200 }, isLast: false });
  await parts.return();
  await until(() => socket.destroyed);
  expect(web.server.stats()).toMatchObject({ calls: 1, errors: 0, inFlight: 0 });
});

test("the end of the connection completes an answer without a length, and breaks one with a length", async () => {
  const web = serve(
    await rawProgram((text, socket) =>
      socket.end(text.includes("/old") ? "HTTP/1.0 200 OK\r\n\r\nall" : HI.slice(0, -1))
    ),
  );
  expect(await web.get("/old")).toMatchObject({ text: "all", error: undefined });
  for (let i = 0; i < 30; i++) expect((await web.get("/cut?secret")).error?.code).toBe("DATA_LOSS");
  expect(web.lines[0]).toBe(
    "warn: the response to GET /cut is broken: the program closed the connection before its end",
  );
  expect(web.lines.length).toBeLessThan(30);
});

test("a GET is repeated when the program closes a kept connection, and a POST is not", async () => {
  const used = new Set<Socket>();
  let posts = 0;
  const web = serve(
    await rawProgram((text, socket) => {
      if (text.startsWith("POST")) posts++;
      if (used.has(socket) || posts > 0) socket.destroy();
      else socket.write(HI);
      used.add(socket);
    }),
  );
  for (let i = 0; i < 3; i++) expect((await web.get("/")).text).toBe("hi");
  expect((await web.post("/", "")).error?.code).toBe("DATA_LOSS");
  expect(posts).toBe(1);
});

test("a refused connection has not started", async () => {
  const web = serve({ port: 1 });
  expect((await web.post("/", "a")).error).toMatchObject({ code: "UNAVAILABLE", data: { started: false } });
  expect(await web.http.check(NEVER)).toBe("the program takes no connection: ECONNREFUSED");
});

test("the health check sends the first host and states HTTPS, and no figure counts it", async () => {
  let got = "";
  const program = await rawProgram((text, socket) => (got = text, socket.write(HI.replace("200", "404"))));
  const web = serve(program, { path: "/api", hosts: ["shop.example"] });
  expect(await web.http.check(NEVER)).toBeUndefined();
  expect(got).toBe("GET /api HTTP/1.1\r\nhost: shop.example\r\nx-forwarded-proto: https\r\n\r\n");
  expect(web.server.stats().calls).toBe(0);
  expect(await serve(program, { health: "/up" }).http.check(NEVER)).toBe("GET /up answered 404");
  expect(await serve(await rawProgram(() => {})).http.check(AbortSignal.timeout(1))).toBe(
    "GET / got no answer in time",
  );
});
