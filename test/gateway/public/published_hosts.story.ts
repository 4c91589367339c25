import { afterAll, beforeAll, expect, test as anyTest } from "bun:test";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { exchange } from "../../programs/raw_exchange.ts";
import { deployShop, HOST, PublicGateway } from "./public_gateway.ts";

const TYPED = `import { CellError, context } from "cell";
export function who(): string { return context().request!.address; }
export function refuse(): void { throw new CellError("UNAVAILABLE", "sold out"); }
export function hang(): Promise<void> { return new Promise(() => {}); }
export function crash(): void { process.kill(process.pid, "SIGKILL"); }
export default {
  fetch: (request: Request, server: any) => server.upgrade(request) ? undefined : new Response("page"),
  websocket: { message: (socket: any, message: string) => socket.send(message) },
};`;
const OWN_PATHS = [
  "/",
  "/metrics",
  "/healthz",
  "/readyz",
  "/openapi.json",
  "/_cell/logs",
  "/v1/catalog/services",
  "/typed/who",
];
const ID_HEADER = "x-forwarded-cell-request-id";
const FRONT = `import { count } from "cell:ledger";
export async function total(): Promise<number> { console.log("asking"); return await count(); }
export default { fetch({ url, headers }: Request) {
  if (url.includes("/bug")) throw new Error("no " + decodeURIComponent(url));
  return Response.json(headers);
} };`;
const TILL = `export default { async fetch({ url }: Request) {
  if (url.endsWith("/slow")) await Bun.sleep(1100);
  return new Response("paid");
} };`;
const POST = { ":method": "POST" };

const isSkipped = lacksTools("openssl");
const test = anyTest.skipIf(isSkipped);
const cluster = TestCluster.ofHomes({ vps: {}, board: {} });
const vps = cluster.node("vps");
const board = cluster.node("board");
let gateway: PublicGateway;

async function deployTyped(name: string, more = ""): Promise<void> {
  board.write(`${name}/index.ts`, TYPED);
  board.write(
    `${name}/cell.toml`,
    `[cell.http]\nhosts = ["${HOST}"]\npath = "/${name}-app"\nmethods = "/${name}-app/rpc"\n${more}`,
  );
  await board.ok(["deploy", name]);
  await until(async () => !(await gateway.get(`/${name}-app`)).body.includes("program"), `the site of ${name}`);
}

async function accessLog(service: string, ...args: string[]): Promise<Record<string, unknown>[]> {
  const { stdout } = await board.ok(["logs", service, "--access", "--json", ...args]);
  return stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line));
}

beforeAll(async () => {
  if (isSkipped) return;
  await cluster.form();
  await deployShop(board);
  gateway = await PublicGateway.start(vps);
  await until(async () => (await gateway.get("/state")).status === 200, "the site of the other node");
  await deployTyped("typed");
});

afterAll(() => cluster[Symbol.asyncDispose]());

test("no name, target or token leads to the gateway's own routes, or to an unpublished name", async () => {
  const authorization = `Bearer ${await gateway.own.token("--observe")}`;
  expect((await gateway.own.fetch("/metrics", { headers: { authorization } })).status).toBe(200);
  const hosts = ["localhost", "127.0.0.1", "[::1]", "vps", "shop", "shop.localhost", "shop.service.cell", `${HOST}/x`];
  for (const path of OWN_PATHS) {
    const overHttp1 = async (host: string, target: string): Promise<string> => {
      const headers = Object.entries({ host, authorization, "x-forwarded-host": "localhost" });
      return String(
        (await exchange(gateway.httpPort, { method: "GET", target, headers, body: undefined, isChunked: false })).body,
      );
    };
    for (const host of hosts) {
      expect(String((await gateway.get(path, { ":authority": host, authorization })).body)).toBe("404 Not Found\n");
      expect(await overHttp1(host, path)).toBe("404 Not Found\n");
      expect(await overHttp1(host, `http://shop.internal${path}`)).toBe("404 Not Found\n");
    }
    expect(JSON.parse(await overHttp1("shop.internal", `http://localhost${path}`)).program).toBe(path);
    const { body } = await gateway.get(`/typed-app/rpc/../..${path}`, { authorization });
    expect(JSON.parse(String(body))).toMatchObject({ program: path, headers: { authorization } });
  }
});

test("plain HTTP is redirected, whatever a client says of the protocol", async () => {
  const location = async (host: string): Promise<string | null> =>
    (await gateway.plain(host, "/a?b=c", { "x-forwarded-proto": "https" })).headers.get("location");
  expect(await location(HOST)).toBe(`https://${HOST}/a?b=c`);
  expect(await location(`${HOST}:${gateway.httpPort}`)).toBe(`https://${HOST}:${gateway.httpsPort}/a?b=c`);
  expect(await location("shop.internal")).toBeNull();
});

test("typed methods answer their own pages only, and requests count in the metrics", async () => {
  const call = (origin: string) => gateway.get("/typed-app/rpc/who", { ...POST, origin }, "[]");
  expect(String((await call(`https://${HOST}`)).body)).toBe('"127.0.0.1"\n');
  expect((await call("https://other.example.com")).status).toBe(403);
  expect(await (await gateway.own.fetch("/metrics")).text()).toMatch(/^cell_gateway.*"typed".*"403".* 1$/m);
});

test("a WebSocket works over TLS", async () => {
  const options = { headers: { host: HOST }, tls: { ca: gateway.ca, serverName: HOST } };
  const socket = new WebSocket(`wss://127.0.0.1:${gateway.httpsPort}/typed-app`, options);
  socket.onopen = () => socket.send("hello");
  expect(await new Promise((resolve) => socket.onmessage = socket.onclose = resolve)).toHaveProperty("data", "hello");
  socket.close();
});

test("an access list holds, and errors name no node or instance", async () => {
  await deployTyped("closed", '[cell.access]\nallow = ["shop"]');
  expect(String((await gateway.get("/closed-app")).body)).toBe("403 Forbidden\n");
  expect(String((await gateway.get("/typed-app/rpc/refuse", POST)).body)).toContain("sold out");
  const answers = [
    await gateway.get("/closed-app/rpc/who", POST),
    await gateway.get("/typed-app/rpc/hang", { ...POST, "cell-timeout": "200ms" }),
    await gateway.get("/typed-app/rpc/crash", POST),
  ];
  expect(answers.map(({ status }) => status)).toEqual([403, 504, 503]);
  expect(answers.map(({ body }) => body).join("")).not.toMatch(/was lost: |board|vps|@\d|127\.0|cell /);
});

test("another node reads and follows the access log", async () => {
  const following = board.start(["logs", "shop", "--access", "-f", "-n", "1"]);
  await following.until(() => following.stdout !== "", "the last line");
  await gateway.get("/cart?key=secret", { referer: "https://a.example/?secret", "user-agent": 'a "b"' });
  await following.until(() => following.stdout.includes(` vps 127.0.0.1 GET ${HOST} /cart 200 `), "the new line");
  expect(following.stdout).not.toContain("secret");
  await following.kill();
  expect(await accessLog("shop", "-n", "1")).toMatchObject([{
    node: "vps",
    path: "/cart",
    status: 200,
    userAgent: "a %22b%22",
  }]);
  expect(await accessLog("vps/gateway", "--since", "1h")).toContainEqual(
    expect.objectContaining({ host: "shop.localhost" }),
  );
  expect(await accessLog("shop", "--since", "1ms")).toEqual([]);
  await expect(accessLog("shpo")).rejects.toThrow("there is no service shpo");
});

test("--slower finds an application's slow requests at the public node", async () => {
  board.write("kiosk/cell.toml", '[app]\nname = "kiosk"\n');
  board.write("kiosk/till/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\npath = "/till"`);
  board.write("kiosk/till/index.ts", TILL);
  await board.ok(["deploy", "kiosk"]);
  await until(async () => String((await gateway.get("/till")).body) === "paid", "the site");
  await gateway.get("/till/slow");
  const slower = async (duration: string): Promise<Record<string, unknown>[]> =>
    (await board.ok(["logs", "./kiosk", "--slower", duration, "--json"])).stdout.split("\n").filter(Boolean)
      .map((line) => JSON.parse(line));
  await until(async () => (await slower("1s")).some(({ path }) => path === "/till/slow"), "the slow request");
  const all = await accessLog("./kiosk");
  expect(await slower("1s")).toEqual(all.filter(({ durationMs }) => Number(durationMs) >= 1000));
  expect(await slower("1h")).toEqual([]);
});

test("a request's id leads from the visitor to the cause, on all nodes", async () => {
  await vps.deploy("ledger", 'export function count(): number { console.log("counting"); throw new Error("torn"); }');
  board.write("front/index.ts", FRONT);
  board.write("front/down.html", "<h1>Back soon</h1>");
  const site = `hosts = ["${HOST}"]\npath = "/front"\nmethods = "/front/rpc"\nerror_page = "down.html"`;
  board.write("front/cell.toml", `[cell.http]\n${site}`);
  await board.ok(["deploy", "front"]);
  await until(async () => (await gateway.get("/front")).body.includes(ID_HEADER), "the site");
  const visit = async (path: string, headers: Record<string, string>): Promise<{ id: string; body: string }> => {
    const answer = await gateway.get(`/front${path}`, { accept: "text/html", ...headers });
    return { id: String(answer.headers[ID_HEADER]), body: String(answer.body) };
  };
  const linesOf = (id: string): Promise<string> =>
    until(async () => {
      const { stdout } = await board.cell(["logs", "--request", id]);
      return stdout.includes("vps/front.access") ? stdout : undefined;
    }, "the line in the access log");

  const own = { "x-request-id": '<b>"mine"', [ID_HEADER]: "0".repeat(16) };
  const seen = await visit("", own);
  expect(seen.id).toMatch(/^(?!0{16})[0-9a-f]{16}$/);
  expect(JSON.parse(seen.body)).toMatchObject({ ...own, [ID_HEADER]: seen.id });

  const { id } = await visit("/rpc/total", POST);
  const lines = await linesOf(id);
  for (const line of ["board/front@1 asking\n", "vps/ledger@1 counting\n", "vps/ledger@1 -- error: count failed"]) {
    expect(lines).toContain(line);
  }
  const { stdout } = await board.ok(["logs", "vps/ledger", "--json"]);
  expect(JSON.parse(/.*counting.*/.exec(stdout)![0])).toMatchObject({ text: "counting", request: id });
  expect(await accessLog("front", "-n", "1")).toMatchObject([{ status: 500, request: id }]);

  const bug = await visit("/bug/%1B[2J%3Cb%3E", own);
  expect(bug.body).toBe(`Internal Server Error\nRequest ID: ${bug.id}\n`);
  await until(() => gateway.own.running.stderr.includes(`\\u001b[2J<b> (status 500, request ${bug.id})`), "the reason");

  await vps.ok(["stop", "ledger"]);
  for (let count = 0; count < 2; count++) await visit("/rpc/total", POST);
  const repeat = await visit("/rpc/total", POST);
  expect(repeat.body).not.toContain("ledger");
  expect(await linesOf(repeat.id)).toMatch(/POST \/front\/rpc\/total for front: .*ledger.*status 503/);

  await board.ok(["stop", "front"]);
  await until(async () => {
    const down = await visit("", own);
    return down.body === `<h1>Back soon</h1>\n<p id="cell-request-id">Request ID: ${down.id}</p>\n`;
  }, "the error page");
});

test("behind a trusted proxy, HTTPS is not redirected, and each client has its own rate", async () => {
  const behind = await PublicGateway.start(board, ["--trusted-proxies", "127.0.0.1", "--tokens", "--public-rate", "1"]);
  const from = (client: string) => behind.plain(HOST, "/", { "x-forwarded-proto": "https", "x-forwarded-for": client });
  expect((await behind.plain(HOST, "/", { "x-forwarded-proto": "http" })).status).toBe(308);
  const burst = await Promise.all(Array.from({ length: 200 }, (_, index) => from(`2001:db8::${index}`)));
  expect(burst.filter(({ ok }) => ok).length).toBeGreaterThanOrEqual(100);
  expect(burst.find(({ status }) => status === 429)?.headers.get("retry-after")).toBe("1");
  expect((await from("2001:db8:0:1::1")).status).toBe(200);
  await until(async () => (await accessLog("shop", "-n", "1"))[0]!["address"] === "2001:db8:0:1::1", "the line");
  expect(new Set((await accessLog("shop", "-n", "1000")).map(({ node }) => node))).toEqual(new Set(["vps", "board"]));
});
