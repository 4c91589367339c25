import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { seededRandom } from "../../../lib/base/mod.ts";
import { RUN_SEED } from "../../../lib/base/testing/mod.ts";
import { type ClusterNode, type Finished, TestCluster, until } from "../../harness/mod.ts";
import { TestGateway } from "../test_gateway.ts";
import { PUBLIC_OPTIONS, publicPortIn } from "./public_setup.ts";

const SOURCE = `import { context } from "cell";
export function inside(): string { return "inside " + [...context().request?.headers.keys() ?? []]; }
export default {
  fetch: (request: Request, server: { upgrade(request: Request): boolean }) =>
    server.upgrade(request) ? undefined : new Response("inside " + [...request.headers.keys()]),
  websocket: { open: (socket: { send(text: string): void }) => socket.send("inside"), message() {} },
};`;
const HOST = "web.internal";
const ASSET = "/main.3f2a9c1b.js";
const PATHS = ["/", ASSET, "/rpc/inside"];
const PAGE = "<h1>Back soon</h1>";
const RIGHT = { authorization: `Basic ${btoa("ann:sesame")}` };
const WRONG = { authorization: `Basic ${btoa("ann:barley")}` };

let cluster: TestCluster;
let vps: ClusterNode;
let board: ClusterNode;
let gateway: TestGateway;
let port: number;

beforeAll(async () => {
  cluster = await TestCluster.start({
    vps: {},
    board: {},
  });
  vps = cluster.node("vps");
  board = cluster.node("board");
  await startGateway();
  board.write("web/index.ts", SOURCE);
  board.write("web/down.html", PAGE);
  board.write(`web/dist${ASSET}`, "inside");
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function startGateway(): Promise<void> {
  gateway = await TestGateway.start(vps, PUBLIC_OPTIONS);
  port = publicPortIn(gateway.running.stdout + gateway.running.stderr, "http");
}

function deploy(keys: string, ...options: string[]): Promise<Finished> {
  const hosts = `hosts = ["${HOST}"]\nredirect_from = ["www.${HOST}"]`;
  board.write(
    "web/cell.toml",
    `[cell.http]\n${hosts}\nstatic = "dist"\nmethods = "/rpc"\nerror_page = "down.html"\n${keys}`,
  );
  return board.ok(["deploy", "web", "--on", "board", "--yes", ...options]);
}

function visit(path: string, headers: Record<string, string> = {}, at = port): Promise<Response> {
  const method = path.startsWith("/rpc") ? "POST" : "GET";
  return fetch(`http://127.0.0.1:${at}${path}`, { method, headers: { host: HOST, ...headers }, redirect: "manual" });
}

async function untilStatus(status: number, headers: Record<string, string>, at = port): Promise<void> {
  await until(async () => (await visit("/", headers, at)).status === status, `the status ${status}`);
}

test("a site is closed until its secret is set, and then opens to the password only", async () => {
  expect((await deploy('password = "WORD"')).stderr).toContain("web is closed until its password is set");
  await untilStatus(401, {});
  expect((await visit("/", { authorization: `Basic ${btoa(":")}` })).status).toBe(503);
  await board.ok(["secret", "set", "web", "WORD"], { stdin: "sesame" });
  await untilStatus(200, RIGHT);
  for (const path of PATHS) {
    const refused = await visit(path, WRONG);
    const admitted = await visit(path, RIGHT);
    expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([401, expect.stringMatching(/^Basic /)]);
    expect(await admitted.text()).toMatch(/inside(?!.*(?:authorization|proxy))/);
    expect(admitted.headers.get("cache-control")).toMatch(/^(?:private|no-store)(?!.*public)/);
  }
  const socket = new WebSocket(`ws://127.0.0.1:${port}/`, { headers: { host: HOST, ...RIGHT } });
  expect((await once(socket, "message"))[0].data).toBe("inside");
  socket.close();
  expect(await vps.call<string>("web", "inside")).toBe("inside ");
});

test(`no spelling of path or host gets past the password (seed ${RUN_SEED})`, async () => {
  const random = seededRandom(RUN_SEED);
  const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)]!;
  const respelled = (text: string, ways: (letter: string) => string[]): string =>
    text.replace(/./g, (letter) => random() < 0.1 ? pick(...ways(letter)) : letter);
  let opened = 0;
  for (let round = 1; round <= 200; round++) {
    const host = respelled(
      pick(HOST, HOST, HOST, `www.${HOST}`, "web.localhost", "web", "web.service.cell"),
      (one) => [one.toUpperCase()],
    ) +
      pick("", "", ".", ":80", ".:", "..", ":x", "@localhost");
    const path = pick("", "", "/", "/.", "/a/..", "/%2e%2e", "/.well-known/acme-challenge/../..", `http://${HOST}`) +
      respelled(
        pick(...PATHS, "/web/inside"),
        (one) => [one.toUpperCase(), `%${one.charCodeAt(0).toString(16)}`, one.replace("/", "\\")],
      ) +
      pick("", "", "/", "?a=b", ";a", "#a", "%00");
    const upgrade = "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
    const extra = pick("Proxy-Connection: trusted", "X-Forwarded-For: 10.0.2.100", "Accept: text/html", upgrade);
    const head = `${pick("GET", "GET", "POST", "HEAD", "OPTIONS")} ${path} HTTP/1.1\r\nHost: ${host}\r\n${extra}\r\n`;
    const at = pick(port, gateway.portOf("http"));
    // Each round has an address of its own where the system allows it, so that the limit on guesses hides nothing.
    const localAddress = process.platform === "linux" ? `127.0.1.${round}` : "127.0.0.1";
    const getsIn = async (lines: string): Promise<boolean> => {
      const socket = connect({ host: "127.0.0.1", port: at, localAddress });
      socket.write(`${head}${lines}\r\n`);
      for await (const bytes of socket) return /^HTTP\S+ [12]/.test(String(bytes));
      return false;
    };
    const wrong = process.platform === "linux" && await getsIn(`Authorization: ${WRONG.authorization}\r\n`);
    expect([head, await getsIn(""), wrong]).toEqual([head, false, false]);
    if (await getsIn(`Authorization: ${RIGHT.authorization}\r\n`)) opened++;
  }
  expect(opened).toBeGreaterThan(20);
});

test("a name of redirect_from is a domain that leads to the first host", async () => {
  for (const at of [port, gateway.portOf("http")]) {
    const { status, headers } = await visit("/a?b=c", { host: `WWW.${HOST}:81` }, at);
    expect([status, headers.get("location")]).toEqual([308, `http://${HOST}:81/a?b=c`]);
  }
  expect((await vps.ok(["domains"])).stdout).toContain(`www.${HOST}`);
});

test("requests that are refused for their size are in the access log", async () => {
  expect((await visit("/rpc/inside", { ...RIGHT, cookie: "a".repeat(9000) })).status).toBe(431);
  const socket = connect(port, "127.0.0.1");
  socket.write(
    `POST /rpc/inside HTTP/1.1\r\nHost: ${HOST}\r\nAuthorization: ${RIGHT.authorization}\r\nContent-Length: 99999999\r\n\r\n`,
  );
  await once(socket, "data");
  socket.destroy();
  await until(async () => / 431 .* 413 /s.test((await vps.ok(["logs", "web", "--access"])).stdout), "both lines");
});

test("a release without the password says so", async () => {
  expect((await deploy("", "--dry-run")).stderr).toContain("web loses its password");
});

test("no visitor with the password fails while it is dropped and added again", async () => {
  for (const [keys, ofStranger] of [["", 200], ['password = "WORD"', 401]] as const) {
    let isDeployed = false;
    const deploying = deploy(keys).then(() => untilStatus(ofStranger, {})).finally(() => isDeployed = true);
    const statuses = new Set<number>();
    await until(
      async () => {
        // The gateway has not confirmed a new user name yet.
        const authorization = `Basic ${btoa(`${crypto.randomUUID()}:sesame`)}`;
        for (const path of PATHS) statuses.add((await visit(path, { authorization })).status);
        return isDeployed;
      },
      "the deploy",
      120_000,
    );
    await deploying;
    expect([keys, ...statuses]).toEqual([keys, 200]);
  }
});

test("the error page shows in maintenance, and after a reboot of the public node while the site's node is away", async () => {
  const untilPage = (): Promise<unknown> =>
    until(async () => {
      const response = await visit("/", RIGHT);
      return response.status === 503 && await response.text() === PAGE;
    }, "the error page");
  await board.ok(["stop", "web"]);
  await untilPage();
  await board.ok(["restart", "web"]);
  await untilStatus(200, RIGHT);
  await Promise.all([board.kill(), vps.kill()]);
  await vps.up();
  await startGateway();
  await untilPage();
  expect((await visit("/")).status).toBe(401);
});
