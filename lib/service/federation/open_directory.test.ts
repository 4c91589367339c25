import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { formatPublicKey, HOUR, SECOND } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { createKeyPair } from "../../net/identity/mod.ts";
import { listenOpen } from "../../net/tls/mod.ts";
import { createServer } from "../../rpc/mod.ts";
import { ServiceClient } from "../../rpc/routing/mod.ts";
import type { OpenService } from "../agent_api/mod.ts";
import { schemaOf, TestHome } from "../testing/mod.ts";
import { OpenDirectory } from "./open_directory.ts";
import { keyedName, parseOpenName } from "./open_name.ts";

const AUTHOR = `ed25519:${"a".repeat(64)}`;
const SIGNED = schemaOf("exchange", { who: () => "" });

interface Host {
  readonly key: string;
  readonly address: string;
  readonly asked: string[];
}

/** A host that answers `who` with its key. It also has a method that the author has not signed. */
async function startHost(home: TestHome): Promise<Host> {
  const pair = createKeyPair();
  const key = formatPublicKey(pair.publicKey);
  const fn = (): string => key;
  const schema = schemaOf("exchange", { who: fn, unsigned: fn });
  const server = createServer({ schema, handlers: { who: { fn }, unsigned: { fn } }, instance: "host" });
  const asked: string[] = [];
  const listener = await listenOpen({
    host: "127.0.0.1",
    port: 0,
    key: pair,
    admit(name) {
      asked.push(name);
      return (link) => server.accept(link);
    },
  });
  home.defer(() => Promise.all([listener.close(), server.drain(0)]));
  return { key, address: `127.0.0.1:${listener.port}`, asked };
}

function clientOf(announced: Host[], vouched: Host[], until = new Date(Date.now() + HOUR)): ServiceClient {
  const service: OpenService = {
    name: `${AUTHOR}/exchange`,
    release: 1,
    schema: JSON.stringify(SIGNED),
    vouched: vouched.map(({ key }) => ({ key, until })),
    addresses: announced.map(({ address }) => address),
  };
  return new ServiceClient("exchange", new OpenDirectory("alice/exchange", () => Promise.resolve(service)), {});
}

test("only a vouched host learns the name and gets calls, and the types are the signed ones", async () => {
  await using home = new TestHome();
  const other = await startHost(home);
  const vouched = await startHost(home);
  await using client = clientOf([other, vouched], [vouched]);
  expect(await client.call("who", [])).toBe(vouched.key);
  expect(Object.keys((await client.schema()).methods)).toEqual(["who"]);
  expect([other.asked.length, vouched.asked.length]).toEqual([0, 1]);
});

test("the error names the key of a host without a vouch", async () => {
  await using home = new TestHome();
  const other = await startHost(home);
  const vouched = await startHost(home);
  await using client = clientOf([other], [vouched]);
  expect((await rejection(client.call("who", []))).message).toContain(`cell registry vouch exchange ${other.key}`);
});

test("an open connection ends with its host's vouch", async () => {
  await using home = new TestHome();
  const host = await startHost(home);
  await using client = clientOf([host], [host], new Date(Date.now() + 2 * SECOND));
  await client.call("who", []);
  await until(() => client.call("who", []).then(() => false, () => true), "a call to fail");
  expect(host.asked).toHaveLength(1);
});

test("a name has a key or a nickname that this machine knows", async () => {
  await using home = new TestHome();
  home.write("home/registry/trusted.json", JSON.stringify([{ name: "alice", authority: AUTHOR, mirrors: [] }]));
  for (const author of ["Alice", AUTHOR.toUpperCase(), "a".repeat(64)]) {
    expect(keyedName(parseOpenName(`${author}/exchange`)!)).toBe(`${AUTHOR}/exchange`);
  }
  expect(() => keyedName(parseOpenName("bob/exchange")!)).toThrow("cell registry trust bob KEY");
  expect(() => parseOpenName("ed25519:12/exchange")).toThrow();
  for (const path of ["./exchange", "../exchange", "/exchange", "a/b/c", "exchange"]) {
    expect(parseOpenName(path)).toBeUndefined();
  }
});
