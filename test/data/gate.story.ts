import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import type { EventsStatus, InstanceStatus, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { PROXY_METHODS } from "../../lib/service/proxy_protocol/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const LIMIT_MS = 3 * MINUTE;
const OPTIONS = { timeoutMs: MINUTE };

/** Remembers what has reached it. */
const WITNESS = `
import { method } from "cell";
const heard: string[] = [];
Bun.listen({ hostname: "127.0.0.1", port: Number(process.env.PORT), socket: {
  data(socket, bytes) { heard.push(String(bytes)); socket.end(bytes); },
} });
export function tell(what: string): void { heard.push(what); }
export async function take(items: AsyncIterable<string>): Promise<void> { for await (const item of items) heard.push(item); }
export const onTold = method({ on: "told", shardBy: "key" }, (event: { key: string; what: string }): void => tell(event.what));
export function list(): string[] { return heard; }
`;

/** Each output follows a write of a file with its name. */
const VAULT = `
import { writeFileSync } from "node:fs";
import { once } from "node:events";
import { createConnection } from "node:net";
import { CellError, connect, durable, event, method } from "cell";
const told = event<{ key: string; what: string }>("told");
const write = (what: string): string => (writeFileSync(what, "x"), what);
const witness = (): Promise<any> => connect("witness", { transport: "shm" });
export function answer(what: string): string { return write(what); }
export function error(what: string): void { throw new CellError("ALREADY_EXISTS", write(what)); }
export async function* item(what: string): AsyncGenerator<string> { yield write(what); }
export async function nested(what: string): Promise<void> { await (await witness()).call("tell", [write(what)]); }
export async function parameter(what: string): Promise<void> {
  await (await witness()).call("take", [(async function* () { yield write(what); })()]);
}
export async function blocking(what: string): Promise<void> { (await witness()).callSync("tell", [write(what)]); }
export async function publish(what: string): Promise<void> { await told({ key: "k", what: write(what) }); }
export async function uses(what: string): Promise<void> {
  const socket = createConnection(Number(process.env.WITNESS_PORT), "127.0.0.1");
  socket.write(write(what));
  await once(socket.resume(), "end");
}
export async function thread(what: string): Promise<void> {
  const worker = new Worker(new URL("./thread.ts", import.meta.url), { argv: [write(what)] });
  await new Promise((resolve, reject) => Object.assign(worker, { onmessage: resolve, onerror: reject }));
  worker.terminate();
}
export async function wait(what: string): Promise<void> { write(what); await durable(); write(what + "-over"); }
export const onAsked = method({ on: "asked" }, (event: { what: string }): void => void write(event.what));
Bun.serve({
  hostname: "127.0.0.1",
  port: Number(process.env.PORT),
  fetch(request, server) {
    const what = new URL(request.url).pathname.slice(1);
    if (what !== "") write(what);
    return server.upgrade(request) ? undefined : new Response(what);
  },
  websocket: { message() {} },
});
`;
const THREAD = `
import { connect } from "cell";
await (await connect<any>("witness")).call("tell", [process.argv.at(-1)]);
postMessage("done");
`;
const WITNESSED = ["nested", "parameter", "blocking", "publish", "uses", "thread"];

let cluster: TestCluster;
let owner: ClusterNode;
let follower: ClusterNode;
let vault: RpcClient;

async function deploy(node: ClusterNode, name: string, files: Record<string, string>): Promise<void> {
  mkdirSync(join(node.folder, name));
  for (const [file, text] of Object.entries(files)) node.write(`${name}/${file}`, text);
  await node.ok(["deploy", name]);
}

async function untilInSync(): Promise<void> {
  await until(
    async () => {
      const { copies } = await cluster.nodes[0]!.json<OwnedDataStatus>(["data", "vault", "--json"]);
      [owner, follower] = copies.map(({ node }) => cluster.node(node)) as [ClusterNode, ClusterNode];
      return copies[1]?.state === "in sync";
    },
    "two copies",
    MINUTE,
  );
}

/** Causes every kind of output at once. Resolves to "left" or the error's text, by kind. */
async function causeOutputs(round: string): Promise<Record<string, string>> {
  const head = (kind: string) => ({
    method: "GET",
    target: `/${kind}-${round}`,
    headers: ["host", "vault"],
    address: "127.0.0.1",
  });
  const first = async (method: string, ...args: unknown[]): Promise<void> => {
    for await (const _ of vault.stream(method, args, OPTIONS)) break;
  };
  const outputs = {
    ...Object.fromEntries(
      ["answer", "error", "wait", ...WITNESSED].map((kind) => [kind, vault.call(kind, [`${kind}-${round}`], OPTIONS)]),
    ),
    item: first("item", `item-${round}`),
    http: first(PROXY_METHODS.get, head("http")),
    socket: first(PROXY_METHODS.webSocket, head("socket"), new ReadableStream()),
  };
  return Object.fromEntries(
    await Promise.all(
      Object.entries(outputs).map(async ([kind, output]) => [
        kind,
        await output.then(
          () => "left",
          ({ code, message }) => code === "ALREADY_EXISTS" ? "left" : `${code}: ${message}`,
        ),
      ]),
    ),
  );
}

const has = (node: ClusterNode, file: string): boolean => existsSync(join(node.home, "data/vault", file));
const heard = (node: ClusterNode): Promise<string[]> => node.call("witness", "list");

describe.skipIf(process.platform !== "linux")("the output gate", () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ ann: {}, bob: {} });
    const config = '[cell]\nentry = "vault.ts"\nuses = ["witness"]\n[cell.http]\n[cell.data]\ncopies = 2';
    await deploy(cluster.nodes[0]!, "vault", { "vault.ts": VAULT, "thread.ts": THREAD, "cell.toml": config });
    await untilInSync();
    await deploy(owner, "witness", { "witness.ts": WITNESS, "cell.toml": '[cell]\nentry = "witness.ts"\n[cell.tcp]' });
    const { instance } = (await owner.ask<InstanceStatus[]>("instances")).find(({ service }) => service === "vault")!;
    vault = createClient(await dialUnix(join(owner.home, "run", `${instance}.sock`)));
  }, LIMIT_MS);
  afterAll(() => cluster[Symbol.asyncDispose](), LIMIT_MS);

  test("every kind of output leaves while the follower answers", async () => {
    expect(Object.entries(await causeOutputs("open")).filter(([, outcome]) => outcome !== "left")).toEqual([]);
    await until(async () => (await heard(owner)).length === WITNESSED.length, "the witness to hear all");
  }, LIMIT_MS);

  test("none leaves while the follower is frozen", async () => {
    follower.freeze();
    try {
      await owner.ok(["publish", "asked", "what=handled"]);
      await until(() => has(owner, "handled"), "the handler to run");
      const outcomes = Object.entries(await causeOutputs("frozen"));
      expect(outcomes.filter(([, outcome]) => !/^UNAVAILABLE: .*may not have been copied/.test(outcome))).toEqual([]);
      expect((await heard(owner)).filter((what) => what.endsWith("frozen"))).toEqual([]);
      expect([has(owner, "wait-frozen"), has(owner, "wait-frozen-over")]).toEqual([true, false]);
      const asked = (await owner.ask<EventsStatus>("eventsStatus")).handlers.find(({ event }) => event === "asked")!;
      expect(asked.waiting + asked.running + asked.dead).toBe(1);
    } finally {
      follower.thaw();
    }
  }, LIMIT_MS);

  test("a restart of the agent only delays an answer", async () => {
    await cluster.untilAgreed();
    await untilInSync();
    await owner.killAgent();
    const [answer] = await Promise.all([vault.call("answer", ["delayed"], OPTIONS), owner.up()]);
    expect(answer).toBe("delayed");
  }, LIMIT_MS);

  test("the next owner delivers the waiting events in order", async () => {
    // A service cannot get another node once its only one is away.
    await owner.ok(["deploy", "witness", "--on", follower.name]);
    await owner.ok(["stop", "witness"]);
    const events = Array.from({ length: 20 }, (_, index) => `event-${index}`);
    // Call the service, not the first worker, which has ended if the agent's restart outlasted its lease.
    for (const what of events) await owner.call("vault", "publish", what);
    await owner.kill();
    await follower.ok(["restart", "witness", "--on", follower.name]);
    await follower.ok(["data", "takeover", "vault", "--yes"]);
    await until(async () => (await heard(follower)).includes(events.at(-1)!), "the last event", MINUTE);
    expect([...new Set(await heard(follower))]).toEqual(events);
  }, LIMIT_MS);
});
