import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { ROLES } from "../../cmd/roles.ts";
import { LocalRoles } from "../../lib/agent/services/local_roles.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { RawHttp, TestSocket } from "./raw_http.ts";
import { TestGateway } from "./test_gateway.ts";

const PAGE = "https://app.example.com";
const HELLO = `import { context, method } from "cell";
export const greet = method({ idempotent: true }, async () => "hi");
export async function* wait() {
  const { signal } = context();
  yield 1;
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}`;

const node = new ClusterNode("pi");
let gateway: TestGateway;

beforeAll(async () => {
  node.write("closed/cell.toml", '[cell.access]\nallow = ["billing"]\n');
  node.write("listed/cell.toml", '[cell.access]\nallow = ["gateway"]\n');
  await node.serve("hello.ts", HELLO);
  await Promise.all([
    node.start(["run", "hello.ts", "--name", "other"]).serving(),
    node.serve("closed/closed.ts", "export const greet = () => 1;"),
    node.serve("listed/listed.ts", "export const greet = () => 1;"),
    node.start(["vivaldi", "--name", "distances"]).serving(),
  ]);
  gateway = await TestGateway.start(node, ["--origins", `${PAGE}/`, "--hosts", "API.example.com"]);
});
afterAll(() => node[Symbol.asyncDispose]());

async function status(path: string, headers: Record<string, string> = {}): Promise<number> {
  return (await gateway.fetch(path, { headers })).status;
}

function bearer(token: string): Record<string, string> {
  return { authorization: `Bearer ${token}` };
}

async function documented(headers: Record<string, string> = {}): Promise<string[]> {
  const { tags } = await (await gateway.fetch("/openapi.json", { headers })).json() as { tags: { name: string }[] };
  return tags.map(({ name }) => name);
}

test("on a small board the gateway keeps a process of its own: inside the agent it would pass every access list", () => {
  const inside = new LocalRoles({ roles: ROLES, memoryBytes: 1 }).inProcess.map(({ name }) => name);
  expect([inside.includes("vivaldi"), inside.includes("gateway")]).toEqual([true, false]);
});

describe("without a token", () => {
  test("the agent and the roles cannot be called, also under another name; access lists apply", async () => {
    for (
      const path of ["/nucleus/status", "/NUCLEUS/shutdown", "/gateway/status", "/distances/stats", "/closed/greet"]
    ) {
      expect((await gateway.post(path)).status, path).toBe(403);
    }
    expect((await gateway.post("/status", "", { host: "nucleus.service.cell" })).status).toBe(403);
    expect((await gateway.post("/hello@other/greet")).status).toBe(404);
    expect(await status("/openapi.json?service=distances")).toBe(403);
    expect(await documented()).toEqual(["hello", "listed", "other"]);
  });

  test("a service whose access list names the gateway is called", async () => {
    expect(await (await gateway.post("/listed/greet")).json()).toBe(1);
  });

  test("an unknown Host is refused, and health checks need none", async () => {
    for (
      const host of [
        "evil.example.com",
        "localhost.evil.example.com",
        "127.0.0.1.evil.example.com",
        "nobody",
        "cell",
        "localhost/x",
      ]
    ) {
      for (const path of ["/", "/hello/greet", "/openapi.json"]) expect(await status(path, { host }), host).toBe(403);
    }
    for (
      const host of ["localhost:8080", "[::1]:80", "api.example.com.", "PI", "pi.node.cell:8080", "cell.service.consul"]
    ) {
      expect(await status("/hello/greet", { host }), host).toBe(200);
    }
    for (const path of ["/healthz", "/readyz"]) {
      using raw = new RawHttp(gateway.portOf("http"), `OPTIONS ${path} HTTP/1.0\r\n\r\n`);
      await raw.has(" 200 OK");
    }
  });

  test("a Host that names a service reaches this service and nothing else", async () => {
    for (const host of ["hello", "Hello:80", "hello.service.cell", "hello.service.dc1.consul."]) {
      expect([await status("/greet", { host }), await status("/hello/greet", { host })], host).toEqual([200, 200]);
      for (
        const path of ["/other/greet", "/hello/../other/greet", "/", "/metrics", "/openapi.json", "/sd/prometheus"]
      ) {
        expect(await status(path, { host }), path).toBe(404);
      }
      expect((await fetch(`http://${gateway.status.consul}/v1/catalog/services`, { headers: { host } })).status).toBe(
        403,
      );
    }
  });

  test("pages of other origins are refused: with fetch, images, links and WebSocket", async () => {
    for (const origin of ["https://evil.example.com", "null", `${PAGE}.evil.example.com`, "http://127.0.0.1:1"]) {
      const { status, headers } = await gateway.post("/hello/greet", "", { origin });
      expect([status, headers.get("access-control-allow-origin")], origin).toEqual([403, null]);
    }
    expect(await status("/hello/greet", { "sec-fetch-site": "cross-site", "sec-fetch-dest": "image" })).toBe(403);
    const browser = { "user-agent": "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0" };
    for (
      const [referer, expected] of [["", 403], ["http://evil.example.com/", 403], [`${gateway.url}/`, 200]] as const
    ) {
      expect(await status("/hello/greet", { ...browser, referer }), referer).toBe(expected);
    }
    const link = { "sec-fetch-site": "same-site", "sec-fetch-dest": "document" };
    expect([await status("/hello/greet", link), await status("/openapi.json", link)]).toEqual([403, 200]);
    const socket = new TestSocket(`${gateway.url}/hello/wait`, { origin: "https://evil.example.com" });
    expect(await Promise.race([socket.opened.then(() => "opened"), socket.closed.then(() => "refused")])).toBe(
      "refused",
    );
    expect(await status("/hello/greet", { origin: gateway.url })).toBe(200);
  });

  test("a listed origin calls and reads errors, and does not observe", async () => {
    const headers = { origin: PAGE, "access-control-request-headers": "authorization" };
    const preflight = await gateway.fetch("/hello/greet", { method: "OPTIONS", headers });
    expect([preflight.status, preflight.headers.get("access-control-allow-headers")]).toEqual([204, "authorization"]);
    for (const [path, expected] of [["/hello/greet", 200], ["/hello/gone", 404], ["/sd/prometheus", 403]] as const) {
      const response = await gateway.fetch(path, { headers: { origin: PAGE } });
      expect([response.status, response.headers.get("access-control-allow-origin")]).toEqual([expected, PAGE]);
    }
  });
});

describe("tokens", () => {
  test("a token calls its services and learns nothing of others; the node keeps only its hash", async () => {
    const token = await gateway.token("--service", "hello", "--name", "web");
    expect(await status("/hello/greet", bearer(token))).toBe(200);
    expect(await status(`/hello/greet?access_token=${token}`)).toBe(200);
    for (const path of ["/other/greet", "/nobody/greet", "/sd/prometheus", "/openapi.json?service=other"]) {
      expect(await status(path, bearer(token)), path).toBe(403);
    }
    expect(await documented(bearer(token))).toEqual(["hello"]);
    const [, id, secret = ""] = token.split("_");
    expect(readFileSync(`${node.home}/keys/gateway-${id}.token`, "utf8")).not.toContain(secret);
    expect(await status("/hello/greet", bearer(token.replace(secret, "0".repeat(64))))).toBe(401);
    expect(await node.json<object[]>(["gateway", "token", "ls", "--json"]))
      .toContainEqual({ id, name: "web", services: ["hello"], observes: false, rate: 1000, expiresAt: null });
  });

  test("a token for all services reaches no role, and one that observes calls nothing", async () => {
    const [all, observer] = await Promise.all([gateway.token("--service", "*"), gateway.token("--observe")]);
    expect([await status("/other/greet", bearer(all)), await status("/distances/stats", bearer(all))]).toEqual([
      200,
      403,
    ]);
    expect([await status("/sd/prometheus", bearer(observer)), await status("/hello/greet", bearer(observer))]).toEqual([
      200,
      403,
    ]);
    expect((await node.cell(["gateway", "token", "create"])).exit).toBe(2);
  });

  test("a token above its rate gets 429 with Retry-After, and others go on", async () => {
    const token = await gateway.token("--service", "hello", "--rate", "1");
    const refused = await until(async () => {
      const responses = await Promise.all([1, 2, 3].map(() => gateway.post("/hello/greet", "", bearer(token))));
      return responses.find(({ status }) => status === 429);
    }, "a refusal");
    expect(refused.headers.get("retry-after")).toBe("1");
    expect(await status("/hello/greet")).toBe(200);
  });

  test("a revoked token is refused at once and its streams end; it can be added again", async () => {
    const token = await gateway.token("--service", "hello");
    const stream = await gateway.post("/hello/wait", "", bearer(token));
    await node.ok(["gateway", "token", "revoke", token.split("_")[1]!]);
    expect(await status("/hello/greet", bearer(token))).toBe(401);
    expect(await stream.text()).toContain('"code":"UNAUTHENTICATED"');
    await node.ok(["gateway", "token", "add", "--service", "other"], { stdin: `${token}\r\n` });
    expect([await status("/hello/greet", bearer(token)), await status("/other/greet", bearer(token))]).toEqual([
      403,
      200,
    ]);
  });

  test("a token that is added again has its new terms, also with no request in between", async () => {
    const token = await gateway.token("--service", "*");
    expect(await status("/other/greet", bearer(token))).toBe(200);
    const path = `${node.home}/keys/gateway-${token.split("_")[1]}.token`;
    writeFileSync(`${path}.new`, readFileSync(path, "utf8").replace('"*"', '"hello"'));
    renameSync(`${path}.new`, path);
    expect(await (await gateway.post("/other/greet", "", bearer(token))).text()).toContain("its token is for hello");
  });

  test("a token expires", async () => {
    const token = await gateway.token("--service", "hello", "--ttl", "1s");
    await until(async () => await status("/hello/greet", bearer(token)) === 401, "the token to expire");
  });

  test("with --tokens every request but health checks needs one; a port that is taken is a warning", async () => {
    const taken = gateway.status.consul!;
    const args = ["gateway", "--name", "edge", "--tokens", "--http", "0", "--consul", taken, "--dns", "false"];
    const edge = node.start(args);
    await edge.serving();
    expect(edge.stderr).toContain(`warn: consul is off: listening at ${taken}: the port is taken`);
    const [url] = /http:\/\/\S+/.exec(edge.stderr)!;
    for (const path of ["/hello/greet", "/openapi.json", "/sd/prometheus", "/metrics"]) {
      const { status, headers } = await fetch(`${url}${path}`);
      expect([status, headers.get("www-authenticate")], path).toEqual([401, 'Bearer realm="cell"']);
    }
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    const headers = bearer(await gateway.token("--service", "hello"));
    expect((await fetch(`${url}/hello/greet`, { headers })).status).toBe(200);
  });
});
