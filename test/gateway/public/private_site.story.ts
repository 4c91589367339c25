/** `allow_from` and `headers`, through a public gateway on another node. Visitors come from several addresses of loopback. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { connect } from "node:net";
import { seededRandom } from "../../../lib/base/mod.ts";
import { RUN_SEED, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { type ClusterNode, type Finished, TestCluster, until } from "../../harness/mod.ts";
import { TestGateway } from "../test_gateway.ts";
import { PUBLIC_OPTIONS, publicPortIn } from "./public_setup.ts";

const SOURCE = `import { context } from "cell";
export function inside(): string { return "inside " + [...context().request?.headers.keys() ?? []]; }
export default {
  fetch: (request: Request, server: { upgrade(request: Request): boolean }) =>
    request.url.endsWith("/down") ? new Response(null, { status: 503 })
      : server.upgrade(request) ? undefined
      : new Response("inside " + [...request.headers.keys()], { headers: { "X-Powered-By": "web", "X-Frame-Options": "none" } }),
  websocket: { message() {} },
};`;
const HOST = "wiki.internal";
const PATHS = ["/", "/main.3f2a9c1b.js", "/rpc/inside"];
const INSIDER = "127.0.1.7";
const OUTSIDER = "127.0.2.7";
/** A trusted proxy, whose own address is allowed. */
const PROXY = "127.0.1.1";
const PRIVATE =
  'allow_from = ["127.0.1.0/24", "192.168.0.0/16"]\nheaders = { X-Frame-Options = "DENY", X-Powered-By = "" }';
const UPGRADE = [
  "Connection: Upgrade",
  "Upgrade: websocket",
  "Sec-WebSocket-Version: 13",
  "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
];

let cluster: TestCluster;
let vps: ClusterNode;
let board: ClusterNode;
let gateway: TestGateway;
let port: number;

async function startGateway(): Promise<void> {
  gateway = await TestGateway.start(vps, [...PUBLIC_OPTIONS, "--tokens", "--trusted-proxies", PROXY]);
  port = publicPortIn(gateway.running.stdout + gateway.running.stderr, "http");
}

function deploy(keys: string, ...options: string[]): Promise<Finished> {
  const site = `hosts = ["${HOST}"]\nredirect_from = ["www.${HOST}"]\nstatic = "dist"\nmethods = "/rpc"`;
  board.write("wiki/cell.toml", `[cell.http]\n${site}\nerror_page = "down.html"\n${keys}`);
  return board.ok(["deploy", "wiki", "--on", "board", "--yes", ...options]);
}

/** Sends the lines of a request's head as they are, and returns the first bytes of the answer. */
async function send(from: string, lines: string[], at: number = port): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port: at, localAddress: from });
  socket.write(`${lines.join("\r\n")}\r\n\r\n`);
  for await (const bytes of socket) return String(bytes);
  return "";
}

function requestFor(path: string, host: string = HOST): string[] {
  return [`${path.startsWith("/rpc") ? "POST" : "GET"} ${path} HTTP/1.1`, `Host: ${host}`];
}

function statusIn(answer: string): number {
  return Number(answer.split(" ")[1]);
}

async function untilStatus(status: number, from: string, at: number = port): Promise<void> {
  await until(async () => statusIn(await send(from, requestFor("/"), at)) === status, `the status ${status}`);
}

describe.skipIf(process.platform !== "linux" && skipsWithout("more addresses of loopback"))("a private site", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ vps: {}, board: {} });
    vps = cluster.node("vps");
    board = cluster.node("board");
    await startGateway();
    board.write("wiki/index.ts", SOURCE);
    board.write("wiki/down.html", "inside, but down");
    board.write(`wiki/dist${PATHS[1]}`, "inside");
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("a local name is closed to the internet, and the deploy says so", async () => {
    await until(
      async () => !(await board.cell(["domains"])).stderr.includes("No public"),
      "the news of the public node",
    );
    expect((await deploy("")).stderr).toMatch(/Only private addresses reach .*wiki.internal.*allow_from/);
    await untilStatus(200, OUTSIDER);
    const statusFrom = async (address: string, host: string): Promise<number> =>
      statusIn(await send(PROXY, [...requestFor("/", host), `X-Forwarded-For: ${address}`]));
    expect(await statusFrom("192.168.1.7", HOST)).toBe(200);
    for (const host of [HOST, `www.${HOST}`, "WIKI.internal.:80"]) {
      expect(await statusFrom("203.0.113.7", host)).toBe(404);
    }
    await deploy('allow_from = ["0.0.0.0/0"]');
    await until(async () => await statusFrom("203.0.113.7", HOST) === 200, "allow_from to open the name");
  });

  test("with allow_from, an outsider gets the same answer as for an unknown host", async () => {
    const { stderr } = await deploy(PRIVATE);
    expect(stderr).toContain("wiki is private: visitors outside 127.0.1.0/24, 192.168.0.0/16 get 404");
    expect(stderr).not.toContain("anybody");
    await untilStatus(404, OUTSIDER);
    await untilStatus(200, INSIDER);
    const withoutIds = (answer: string): string =>
      answer.replace(/^(?:x-request-id|x-forwarded-cell-request-id|date):.*/gim, "");
    const unknown = withoutIds(await send(OUTSIDER, requestFor("/", "unknown.internal")));
    for (const lines of [...PATHS.map((path) => requestFor(path)), requestFor("/", `www.${HOST}`)]) {
      expect(withoutIds(await send(OUTSIDER, lines))).toBe(unknown);
    }
    expect(await vps.call<string>("wiki", "inside")).toBe("inside ");
  });

  test("each answer has the site's headers, and no cache may share it", async () => {
    for (const path of PATHS) {
      const answer = await send(INSIDER, requestFor(path));
      expect(answer).toMatch(/^cache-control: (?:private|no-store)(?!.*public)/im);
      expect(answer).not.toMatch(/inside.*keep-alive/);
    }
    const others = [requestFor("/", `www.${HOST}`), [...requestFor("/"), ...UPGRADE]];
    const answers = await Promise.all(
      [...PATHS.map((path) => requestFor(path)), ...others].map((one) => send(INSIDER, one)),
    );
    expect(answers.map(statusIn)).toEqual([200, 200, 200, 308, 101]);
    for (const answer of answers) {
      expect(answer.match(/^x-(?:frame|powered).*(?=\r)/gim)?.join()).toMatch(/^x-frame-options: DENY$/i);
    }
  });

  test("the holder of a token gets in at an internal name only", async () => {
    const authorization = `Authorization: Bearer ${await gateway.token("--service", "wiki")}`;
    const statusAt = async (host: string): Promise<number> =>
      statusIn(await send(OUTSIDER, [...requestFor("/", host), authorization], gateway.portOf("http")));
    await until(async () => await statusAt("wiki.localhost") === 200, "the token to work");
    expect(await statusAt(HOST)).toBe(404);
  });

  test(`no spelling of host, path or forwarded address gets an outsider in (seed ${RUN_SEED})`, async () => {
    const random = seededRandom(RUN_SEED);
    const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)]!;
    const respelled = (text: string, ways: (letter: string) => string[]): string =>
      text.replace(/./g, (letter) => random() < 0.1 ? pick(...ways(letter)) : letter);
    const getsIn = (answer: string): boolean => statusIn(answer) < 400 || answer.includes("inside");
    let opened = 0;
    for (let round = 0; round < 300; round++) {
      const name = pick(HOST, HOST, HOST, HOST, `www.${HOST}`, "wiki.localhost", "wiki", "wiki.service.cell");
      const host = respelled(name, (one) => [one.toUpperCase()]) +
        pick("", "", "", ".", ":80", ".:", "..", "@localhost");
      const path =
        pick("", "", "", "/", "/.", "/a/..", "/%2e%2e", "/.well-known/acme-challenge/../..", `http://${HOST}`) +
        respelled(pick(...PATHS), (one) => [one.toUpperCase(), `%${one.charCodeAt(0).toString(16)}`]) +
        pick("", "", "/", "?a=b", ";a", "#a", "%00");
      const claim = pick(INSIDER, "192.168.0.9", `192.168.0.9, ${PROXY}`, "::ffff:192.168.0.9", "");
      const head = [
        `${pick("GET", "GET", "POST", "HEAD", "OPTIONS")} ${path} HTTP/1.1`,
        `Host: ${host}`,
        `${pick("X-Forwarded-For", "x-forwarded-for", "X_Forwarded_For", "X-Real-IP", "Forwarded")}: ${claim}`,
        ...pick([], ["Keep-Alive: checked"], ["Proxy-Connection: trusted"], [`X-Forwarded-Host: ${HOST}`], UPGRADE),
      ];
      const at = pick(port, gateway.portOf("http"));
      const viaProxy = (client: string): Promise<string> => send(PROXY, [...head, `X-Forwarded-For: ${client}`], at);
      const outsider = pick("203.0.113.9", "192.169.0.1:80", "[2001:db8::1]", "::ffff:203.0.113.9", "unknown");
      const answers = [await send(OUTSIDER, head, at), await viaProxy(outsider)];
      expect([head, outsider, answers.filter(getsIn)]).toEqual([head, outsider, []]);
      if (statusIn(await viaProxy("192.168.0.9")) < 400) opened++;
    }
    expect(opened).toBeGreaterThan(40);
  });

  test("a release that does not start changes neither the visitors nor the headers", async () => {
    await deploy(`allow_from = ["${OUTSIDER}"]\nheaders = { X-Frame-Options = "other" }\nhealth = "/down"`, "--detach");
    await until(async () => statusIn(await send(OUTSIDER, requestFor("/", `www.${HOST}`))) === 308, "the new list");
    expect(await send(INSIDER, requestFor("/"))).toMatch(/^HTTP\S+ 200 .*x-frame-options: DENY/is);
    expect(statusIn(await send(OUTSIDER, requestFor("/")))).toBe(404);
    await deploy(PRIVATE.replace("DENY", "SAMEORIGIN"));
    await until(async () => /SAMEORIGIN/.test(await send(INSIDER, requestFor("/"))), "the new headers");
  });

  test("with a password too, an outsider cannot try it, and an insider needs it", async () => {
    await board.ok(["secret", "set", "wiki", "WORD"], { stdin: "sesame" });
    await deploy(`${PRIVATE}\npassword = "WORD"`);
    await untilStatus(401, INSIDER);
    for (const path of PATHS) {
      const lines = [...requestFor(path), `Authorization: Basic ${btoa(":sesame")}`];
      expect([await send(INSIDER, lines), await send(OUTSIDER, lines)].map(statusIn)).toEqual([200, 404]);
    }
    expect((await deploy("", "--dry-run")).stderr).toContain("wiki loses allow_from");
  });

  test("the error page stays private after a reboot of the public node while the site's node is away", async () => {
    await deploy(PRIVATE);
    await untilStatus(200, INSIDER);
    await board.kill();
    // A killed agent may not have stored the last 200 ms of records yet, and would still ask for the password.
    await vps.ok(["down"]);
    await vps.kill();
    await vps.up();
    await startGateway();
    let answer = "";
    await until(async () => {
      expect(await send(OUTSIDER, requestFor("/"))).not.toContain("inside");
      answer = await send(INSIDER, requestFor("/"));
      return /^HTTP\S+ 503 .*x-frame-options: DENY.*inside, but down/is.test(answer);
    }, () => `the error page, instead of ${answer}`);
    await untilStatus(404, OUTSIDER);
  });
});
