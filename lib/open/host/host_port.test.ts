import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { formatPublicKey } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { createKeyPair } from "../../net/identity/mod.ts";
import { dialTls } from "../../net/tls/mod.ts";
import { createClient, currentActiveCall, type RpcClient } from "../../rpc/mod.ts";
import { schemaOf, serveHandlers, TestHome, type TestMethods } from "../../service/testing/mod.ts";
import { HostPort } from "./host_port.ts";

const NAME = `ed25519:${"a".repeat(64)}/exchange`;
const METHODS: TestMethods = {
  seen() {
    const { caller, http, priority } = currentActiveCall()!;
    return JSON.stringify({ caller, http, priority });
  },
  huge: () => "x".repeat(2 ** 21),
  ticks: {
    async *fn() {
      yield* [1, 2];
    },
    method: { resultStream: true },
  },
};

/** A service in this process, and a port that offers it. */
async function hosting(home: TestHome, allow: string[] | undefined) {
  await serveHandlers(home, "local", METHODS, undefined, { allow });
  const key = createKeyPair();
  const port = new HostPort(() => {}, () => {});
  const number = await port.listen(key, "127.0.0.1", 0);
  home.defer(() => port.close());
  port.offer([{
    name: NAME,
    localService: "local",
    package: "a".repeat(64),
    isSwapping: false,
    schema: schemaOf("local", METHODS),
  }]);
  const connect = async (asksFor = NAME): Promise<RpcClient> => {
    const assertKey = (shown: Uint8Array): void => expect(formatPublicKey(shown)).toBe(formatPublicKey(key.publicKey));
    const client = createClient(await dialTls({ host: "127.0.0.1", port: number, trust: { assertKey, asksFor } }));
    home.defer(() => client.close());
    return client;
  };
  return { port, connect };
}

test("a method sees a stranger as *@*, without any of its claims", async () => {
  await using home = new TestHome();
  const client = await (await hosting(home, ["*@*"])).connect();
  const http = new TextEncoder().encode('{"method":"GET","path":"/","headers":[],"address":"192.0.2.1"}');
  const seen = await client.call("seen", [], { http, priority: "high" });
  expect(JSON.parse(seen as string)).toEqual({ caller: { service: "*@*" } });
  expect(await Array.fromAsync(client.stream("ticks", []))).toEqual([1, 2]);
});

test("a stranger gets neither statistics nor the details of the process", async () => {
  await using home = new TestHome();
  const client = await (await hosting(home, ["*@*"])).connect();
  expect(await rejection(client.stats())).toMatchObject({ code: "PERMISSION_DENIED" });
  expect(await client.hello()).toMatchObject({ pid: 0, uid: 0 });
});

test.each([[undefined], [["*", "cell"]]])("a service whose list is %j refuses strangers", async (allow) => {
  await using home = new TestHome();
  const client = await (await hosting(home, allow)).connect();
  expect(await rejection(client.call("seen", []))).toMatchObject({
    message: expect.stringContaining("PERMISSION_DENIED"),
    data: { started: false },
  });
});

test("a name that is not offered is refused, also the local one and a long one", async () => {
  await using home = new TestHome();
  const { port, connect } = await hosting(home, ["*@*"]);
  expect((await rejection(connect("local"))).message).toContain("does not offer");
  expect((await rejection(connect("x".repeat(300)))).message).toContain("one line");
  port.offer([]);
  expect((await rejection(connect())).message).toContain("does not offer");
});

test("a caller that names a package is admitted only for that one", async () => {
  await using home = new TestHome();
  const { connect } = await hosting(home, ["*@*"]);
  await connect(`${NAME}#${"a".repeat(64)}`);
  expect((await rejection(connect(`${NAME}#${"b".repeat(64)}`))).message).toContain("another release");
});

test("the port does not read an answer that is too large to pass on", async () => {
  await using home = new TestHome();
  const client = await (await hosting(home, ["*@*"])).connect();
  expect((await rejection(client.call("huge", []))).message).toContain("the limit of this client");
  expect(await Array.fromAsync(client.stream("ticks", []))).toEqual([1, 2]);
});

test("one address has 64 connections, and gets a closed one back", async () => {
  await using home = new TestHome();
  const { connect } = await hosting(home, ["*@*"]);
  const clients: RpcClient[] = [];
  while (clients.length < 64) clients.push(await connect());
  expect((await rejection(connect())).message).toContain("quota of 64 connections");
  await clients[0]!.close();
  await until(() => connect().catch(() => undefined), "a free connection");
});
