import { expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { getConnInfo, upgradeWebSocket, websocket } from "@hono/bun";
import { Hono } from "hono";
import { CellError, unserved } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { failureIn } from "../proxy_protocol/mod.ts";
import { isFetchExport } from "./fetch_export.ts";
import { answerOf, headOf, httpFixtures } from "./testing/served_http.ts";

const { serve } = httpFixtures();
let file: string;
eachInFolder((folder) => writeFileSync(file = join(folder, "a.css"), "0123456789".repeat(30_000)));

const wrapped = (response: Response) => new Response(response.body, response);
const RESPONSES: Record<string, () => Response> = {
  text: () => new Response("héllo"),
  json: () => Response.json({ a: 1 }, { status: 201, statusText: "Made" }),
  bytes: () => new Response(Uint8Array.of(0xff, 0)),
  blob: () => new Response(new Blob(["a"], { type: "a/b" })),
  none: () => new Response(null, { status: 204 }),
  redirect: () => Response.redirect("/there", 302),
  cookies: () =>
    new Response("a", { headers: [["set-cookie", "a=1"], ["set-cookie", "b=2"], ["content-length", "9"]] }),
  file: () => new Response(Bun.file(file)),
  slice: () => new Response(Bun.file(file).slice(5, 50)),
  wrappedFile: () => wrapped(new Response(Bun.file(file))),
  wrappedJson: () => wrapped(Response.json([1])),
};

test.each(Object.keys(RESPONSES))("a response is sent as Bun.serve sends it: %s", async (name) => {
  const exported = { fetch: RESPONSES[name]! };
  using bun = Bun.serve({ hostname: "127.0.0.1", port: 0, ...exported });
  const direct = serve({ port: bun.port! });
  const own = serve({ exported });
  for (const range of [[], ["range", "bytes=3-7"], ["range", "bytes=-2"]]) {
    const [expected, found] = await Promise.all([direct, own].map(async (web) => {
      const { status, headers, bytes } = await web.get("/", ...range);
      headers.delete("date");
      if (status === 204) headers.delete("content-length");
      return { status, headers: [...headers], hash: Bun.hash(bytes) };
    }));
    expect(found).toEqual(expected!);
  }
  const [head, whole] = await Promise.all([own.head("/"), own.get("/")]);
  expect([head.text, ...head.headers]).toEqual(["", ...whole.headers]);
});

test("fetch gets the URL, the headers, the address and a streamed body", async () => {
  const fetch = async (request: Request, server: Bun.Server<undefined>) =>
    Response.json([request.url, request.headers.get("a"), server.requestIP(request)?.address, await request.text()]);
  for (const exported of [{ fetch }, { routes: { "/*": { PUT: fetch } } }]) {
    const head = headOf("PUT", "/p?q", "x-forwarded-proto", "https", "a", "1");
    const { text } = await answerOf(serve({ exported }).call("upload", head, [Buffer.from("b"), Buffer.from("c")]));
    expect(JSON.parse(text)).toEqual(["https://web/p?q", "1", "192.0.2.7", "bc"]);
  }
});

test("a body that the end of the response has cut off fails to be read", async () => {
  let reading!: Promise<string>;
  const web = serve({
    exported: { fetch: (request: Request) => (reading = request.text().catch(() => "cut"), new Response()) },
  });
  await answerOf(web.call("upload", headOf("PUT", "/"), new ReadableStream()));
  expect(await reading).toBe("cut");
});

test("a host that would change the URL's path is refused", async () => {
  const web = serve({ exported: { fetch: () => new Response() } });
  const head = { ...headOf("GET", "/"), headers: ["host", "web/admin?"] };
  expect((await answerOf(web.call("get", head))).status).toBe(400);
});

test("every kind of stream is sent as it comes, and hears when the client leaves", async () => {
  const heard = new Set<string>();
  const bodies: Record<string, () => unknown> = {
    plain: () => new ReadableStream({ start: (queue) => queue.enqueue("a"), cancel: () => void heard.add("plain") }),
    direct: () =>
      new ReadableStream({
        type: "direct",
        pull(sink) {
          sink.write("a");
          void sink.flush();
          return new Promise<void>(() => {});
        },
        cancel: () => void heard.add("direct"),
      }),
    generator: () =>
      async function* () {
        try {
          for (;;) yield "a".repeat(1000);
        } finally {
          heard.add("generator");
        }
      },
  };
  const web = serve({
    exported: {
      fetch({ url, signal }: Request) {
        signal.onabort = () => heard.add(url);
        return new Response(bodies[url.split("/").at(-1)!]!() as ReadableStream);
      },
    },
  });
  for (const name of Object.keys(bodies)) {
    for await (const { bytes } of web.call("get", headOf("GET", `/${name}`))) if (bytes.length > 0) break;
    await until(() => heard.has(name) && heard.has(`http://web/${name}`));
  }
});

test.each([
  ["Error: oops", () => Promise.reject(new Error("oops"))],
  ["expected a Response from fetch, found undefined", () => {}],
  ["ENOENT", () => new Response(Bun.file(`${file}.gone`))],
])("a failure is a plain 500 and one entry in the log: %s", async (reason, fetch) => {
  const web = serve({ exported: { fetch } });
  expect(await web.get("/a")).toMatchObject({ status: 500, text: "Internal Server Error", error: { code: "UNKNOWN" } });
  expect(web.lines).toEqual([expect.stringContaining(reason)]);
});

test("an outage that fetch or a route lets pass is a plain 503", async () => {
  const fetch = (): Promise<Response> => Promise.reject(unserved(new CellError("NOT_FOUND", "ask attic"), "notes"));
  for (const exported of [{ fetch }, { routes: { "/": fetch } }]) {
    const { status, text, headers } = await serve({ exported }).get("/");
    expect([status, text, headers.get("retry-after")]).toEqual([503, "503 Service Unavailable\n", "5"]);
  }
});

test("the reason for a 500 of fetch or a route goes to the gateway, in no header that a visitor gets", async () => {
  const fetch = (): Promise<Response> => Promise.reject(new Error("no café"));
  for (const exported of [{ fetch }, { routes: { "/": fetch } }]) {
    const { parts, headers } = await serve({ exported }).get("/");
    expect([failureIn(parts[0]!.head!), headers.has("cell-failure")]).toEqual(["Error: no café", false]);
  }
});

test("an outage that reaches a framework is a 503 too, and is logged", async () => {
  using logged = spyOn(console, "error").mockImplementation(() => {});
  const outage = unserved(new CellError("NOT_FOUND", "ask attic"), "notes");
  const exported = new Hono().get("/", () => Promise.reject(outage));
  const { status, text, parts } = await serve({ exported }).get("/");
  expect(failureIn(parts[0]!.head!)).toContain("notes");
  expect([status, text]).toEqual([503, "503 Service Unavailable\n"]);
  expect(logged).toHaveBeenCalledWith(outage);
  expect(outage).toHaveProperty("statusCode", 503);
  expect(outage).not.toHaveProperty("status");
  expect(JSON.stringify(outage) + Bun.inspect(outage)).not.toMatch(/statusCode"?: ?503/);
});

test("a program's outage names the missing service to the gateway only", async () => {
  const headers: Record<string, string> = Reflect.get(unserved(new CellError("NOT_FOUND", ""), "notes"), "headers");
  const fetch = ({ url }: Request): Response =>
    new Response(url.endsWith("/own") ? "sorry" : '{"statusCode":503,"code":""}', { status: 503, headers });
  using program = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch });
  const web = serve({ port: program.port! });
  expect(failureIn((await web.get("/fastify")).parts[0]!.head!)).toContain("notes");
  expect(String((await web.get("/own")).parts[0]!.head!.headers)).not.toContain("notes");
});

test("the export's own error handler answers, and a body that fails breaks the response", async () => {
  const failing = new ReadableStream({ pull: (queue) => queue.error(new Error("torn")) });
  const fetch = ({ url }: Request) => url.endsWith("/torn") ? new Response(failing) : JSON.parse("{");
  const web = serve({ exported: { fetch, error: () => new Response("sorry", { status: 418 }) } });
  expect(await web.get("/")).toMatchObject({ status: 418, text: "sorry" });
  expect((await web.get("/torn")).error?.code).toBe("DATA_LOSS");
});

test("an app of Hono upgrades, and a request publishes to its sockets", async () => {
  const app = new Hono()
    .get(
      "/ws",
      upgradeWebSocket((c) => ({
        onOpen: (_, ws) => (ws.raw.subscribe("all"), ws.send(getConnInfo(c).remote.address!)),
      })),
    )
    .get("/say", (c) => c.json((c.env as Bun.Server<unknown>).publish("all", "news")));
  expect([app, { routes: {} }, { routes: [] }, { fetch, stop() {} }, null].map(isFetchExport)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
  expect((await serve({ exported: app }).get("/none")).status).toBe(404);
  const web = serve({ exported: { fetch: app.fetch, websocket } });
  const socket = web.webSocket("/ws");
  const text = async () => Buffer.from((await socket.next())!.message!.bytes).toString();
  await socket.next();
  expect(await text()).toBe("192.0.2.7");
  await web.get("/say");
  expect(await text()).toBe("news");
});
