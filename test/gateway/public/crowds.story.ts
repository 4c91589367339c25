/**
 * The crowds and the bounds of memory of a soak are those of docs/internals/design/http.md.
 *
 * @soak 4 minutes
 * @exclusive because a crowd that arrives slowly runs into the timeouts of the gateway
 */
import { afterEach, beforeEach, expect, test as anyTest } from "bun:test";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { constants } from "node:http2";
import { connect } from "node:net";
import { join } from "node:path";
import { MIB, MINUTE } from "../../../lib/base/mod.ts";
import { IS_SOAK, lacksTools } from "../../../lib/base/testing/mod.ts";
import { privateMemoryBytesOf } from "../../../lib/host/sys/mod.ts";
import { Running, TestCluster, until } from "../../harness/mod.ts";
import { answerOf, deployShop, HOST, PublicGateway } from "./public_gateway.ts";

const CROWD_MS_MAX = 3 * MINUTE;
const IDLE = IS_SOAK ? { connections: 10_000, growthMibMax: 160 } : { connections: 2000, growthMibMax: 80 };
const RESETS = IS_SOAK ? { connections: 100, growthMibMax: 128 } : { connections: 20, growthMibMax: 96 };

const test = anyTest.skipIf(lacksTools("openssl", "prlimit"));
let cluster: TestCluster;
let gateway: PublicGateway;
let crowd: Running;

beforeEach(async () => {
  cluster = await TestCluster.start(1);
  await deployShop(cluster.nodes[0]!);
  gateway = await PublicGateway.start(cluster.nodes[0]!);
});

afterEach(async () => {
  await crowd?.kill();
  await cluster[Symbol.asyncDispose]();
});

/** Runs a crowd while another client gets its answers. Returns the largest growth of the gateway in MiB. */
async function growthBeside(kind: string, connections: number, isDone = () => Promise.resolve(true)): Promise<number> {
  const memory = (): number => privateMemoryBytesOf(gateway.own.running.pid)! / MIB;
  const samples = [memory()];
  const command = [
    "node",
    join(import.meta.dir, "crowd_program.mjs"),
    `${gateway.httpsPort}`,
    HOST,
    kind,
    `${connections}`,
  ];
  crowd = new Running(command, { cwd: import.meta.dir, env: { PATH: process.env["PATH"]! } });
  const sampling = setInterval(() => samples.push(memory()), 50);
  await until(
    async () => {
      const isLast = crowd.stdout.includes("sent") && await isDone();
      const { status, body } = await gateway.get("/echo", { ":method": "POST", "content-length": 5 }, "hello");
      expect([status, String(body)]).toEqual([200, "hello"]);
      return isLast;
    },
    () => `the crowd: ${crowd.stderr}`,
    CROWD_MS_MAX,
  ).finally(() => clearInterval(sampling));
  return Math.max(...samples, memory()) - samples[0]!;
}

test("2,000 handshakes that stall time out", async () => {
  expect(await growthBeside("handshakes", 2000)).toBeLessThan(64);
  expect(await crowd.exited()).toBe(0);
});

test(`${IDLE.connections} idle connections stay open`, async () => {
  expect(await growthBeside("idle", IDLE.connections)).toBeLessThan(IDLE.growthMibMax);
  expect(readdirSync(`/proc/${gateway.own.running.pid}/fd`).length).toBeGreaterThan(IDLE.connections);
}, CROWD_MS_MAX);

test("near the limit of open files, the client with the most connections loses some", async () => {
  await Bun.$`prlimit --pid ${gateway.own.running.pid} --nofile=512`;
  const other = connect({ host: "127.0.0.1", port: gateway.httpPort, localAddress: "127.0.0.2" });
  const ask = (): Promise<
    unknown
  > => (other.write("GET / HTTP/1.1\r\nHost: shop.internal\r\n\r\n"), once(other, "data"));
  await ask();
  await growthBeside("idle", 1000);
  expect(gateway.own.running.stdout + gateway.own.running.stderr).toContain("near the limit of 512 open files");
  expect(String(await ask())).toContain("200 OK");
  other.destroy();
});

test(`${RESETS.connections},000 requests that are reset at once leave nothing in the program`, async () => {
  expect(await growthBeside("resets", RESETS.connections)).toBeLessThan(RESETS.growthMibMax);
  await gateway.untilHeld(0);
});

test("10,000 uploads that stall", async () => {
  expect(await growthBeside("uploads", 40)).toBeLessThan(256);
});

test("5,000 responses of 200 KB that nobody reads", async () => {
  const areAnswered = async (): Promise<boolean> =>
    Number(/^cell_gateway.*"shop".*"200".* (\d+)$/m.exec(await (await gateway.own.fetch("/metrics")).text())?.[1]) >
      5000;
  expect(await growthBeside("unread", 20, areAnswered)).toBeLessThan(448);
});

test("beside 1,000 open event streams, responses still arrive whole, break off and are cancelled", async () => {
  using clients = new DisposableStack();
  const events = Array.from({ length: 5 }, () => clients.use(gateway.connect())).flatMap((client) =>
    Array.from({ length: 200 }, () => client.open("/begin?type=text/event-stream&text=first"))
  );
  await Promise.all(events.map((stream) => once(stream, "data")));
  const client = clients.use(gateway.connect());
  for (const bytes of [0, 10, 200_000, 3 * MIB]) {
    const path = `/text?bytes=${bytes}`;
    expect((await answerOf(client.open(path))).body.length).toBe(bytes);
    const options = { headers: { host: HOST }, tls: { ca: gateway.ca, serverName: HOST } };
    expect(await (await fetch(`https://127.0.0.1:${gateway.httpsPort}${path}`, options)).text()).toHaveLength(bytes);
  }
  events.pop()!.close(constants.NGHTTP2_CANCEL);
  await gateway.untilHeld(events.length);
  await Promise.all([...events.map((stream) => once(stream, "error")), gateway.get("/break")]);
});
