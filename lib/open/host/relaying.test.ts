/** Ports on loopback as relay and guests. A guest names a closed port as its own, as if a router were in the way. */
import { expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from "node:net";
import { until } from "../../../test/harness/until.ts";
import { formatPublicKey, HOUR, KIB, MIB, SECOND } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { createKeyPair, type KeyPair, signRaw } from "../../net/identity/mod.ts";
import { TestAuthor } from "../../registry/core/testing/test_author.ts";
import { storeHistory } from "../../registry/authors/mod.ts";
import { ADDRESS_DOWNLOADS_MAX } from "../../registry/mod.ts";
import { createClient, currentCall, type RpcClient } from "../../rpc/mod.ts";
import { OpenDirectory } from "../../service/federation/mod.ts";
import { dialPort, guestsAt, networkOfHost, portClient, RELAY, SEED } from "../../service/open_port/mod.ts";
import { schemaOf, serveHandlers, TestHome, type TestMethods } from "../../service/testing/mod.ts";
import { ADDRESS_GUESTS_MAX, RelayGuest, type Relaying } from "../relay/mod.ts";
import { HostPort } from "./host_port.ts";

const ALICE = TestAuthor.named("alice").release("exchange", { open: { anyHost: false } });
const AUTHOR = ALICE.authority;
const NAME = `${AUTHOR}/exchange`;
const HANGS = "hangs";
const METHODS: TestMethods = {
  echo: {
    fn: (text: unknown) => text === HANGS ? once(currentCall()!.signal, "abort").then(() => text) : text,
    method: { params: [{ name: "text", type: { kind: "string" } }] },
  },
};
const BOUNDS: Relaying = { authors: [AUTHOR], vouched: new Map(), guestsMax: 32, bytesPerSecond: 100 * MIB };
const NEVER = new AbortController().signal;

async function openPort(home: TestHome) {
  const pair = createKeyPair();
  const changes = { count: 0 };
  const port = new HostPort(() => {}, () => changes.count++);
  const address = `127.0.0.1:${await port.listen(pair, "127.0.0.1", 0)}`;
  home.defer(() => port.close());
  return { port, address, pair, changes, key: formatPublicKey(pair.publicKey) };
}

/** A port on loopback that passes each connection to `accept`. */
async function tcpPort(home: TestHome, accept: (socket: Socket) => void) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => {}));
    accept(socket);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const cut = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  home.defer(cut);
  return { port: (server.address() as AddressInfo).port, cut };
}

/** A relay, and a host that has asked it for a seat. */
async function stage(home: TestHome, bounds: Relaying = BOUNDS) {
  await serveHandlers(home, "local", METHODS, undefined, { allow: ["*@*"] });
  const closed = await openPort(home);
  await closed.port.close();
  // The ports share a home here, and the last one has the seed's socket.
  const [relay, host] = [await openPort(home), await openPort(home)];
  relay.port.relay.allow(bounds);
  const schema = schemaOf("local", METHODS);
  host.port.offer([{ name: NAME, localService: "local", package: "a".repeat(64), isSwapping: false, schema }]);
  const attributed: string[] = [];
  const announced = [host.address, relay.address];
  const seek = async (outsidePort = closed.port.local.port, signer: KeyPair = host.pair): Promise<RelayGuest> => {
    const own = {
      key: host.key,
      sign: (bytes: Uint8Array) => signRaw(signer, bytes),
      local: host.port.local,
      outsidePort: () => outsidePort,
      isReached: () => false,
      onMissed: () => {},
      attribute(localPort: number, network: string): Disposable {
        attributed.push(network);
        return host.port.attribute(localPort, network);
      },
    };
    const guest = new RelayGuest(AUTHOR, own, () => Promise.resolve(announced), () => {});
    home.defer(() => guest.close());
    await until(() => guest.hasSearched, "a search");
    return guest;
  };
  const relayed = async (): Promise<string> => (await guestsAt(relay.address, AUTHOR))[0]!;
  const connect = async (): Promise<RpcClient> => {
    const client = createClient(await dialPort(await relayed(), NAME, NEVER));
    home.defer(() => client.close());
    return client;
  };
  return { relay, host, schema, announced, attributed, seek, relayed, connect };
}

test("a host that a relay cannot dial is called through it, under its own key", async () => {
  await using home = new TestHome();
  const { relay, host, attributed, seek, relayed, connect } = await stage(home);
  expect((await seek()).relays).toEqual([relay.address]);
  const text = crypto.getRandomValues(new Uint8Array(300 * KIB)).toHex();
  expect(await (await connect()).call("echo", [text])).toBe(text);
  const link = await dialPort(await relayed(), NAME, NEVER);
  link.close();
  expect(link.peer.cluster).toBe(host.key);
  expect(attributed).toEqual(["127.0.0.1", "127.0.0.1"]);
  expect(await guestsAt(relay.address, "another author")).toEqual([]);
});

test("a host that a relay can dial takes no seat, unless another key answers there", async () => {
  await using home = new TestHome();
  const { relay, host, seek } = await stage(home);
  expect(await seek(host.port.local.port)).toMatchObject({ relays: [], missedBy: undefined });
  expect(await seek(relay.port.local.port)).toMatchObject({ relays: [relay.address], missedBy: relay.address });
});

test("a caller prefers the direct path to a host", async () => {
  await using home = new TestHome();
  const { host, schema, seek, relayed } = await stage(home);
  await seek();
  const service = {
    name: NAME,
    release: 1,
    schema: JSON.stringify(schema),
    vouched: [{ key: host.key, until: new Date(Date.now() + HOUR) }],
    addresses: [await relayed(), host.address],
  };
  const relayedFirst = Promise.withResolvers<void>();
  const directory = new OpenDirectory(NAME, () => Promise.resolve(service), async (address, name, _, signal) => {
    if (address === host.address) await relayedFirst.promise;
    const link = await dialPort(address, name, signal);
    return { key: link.peer.cluster, link };
  });
  home.defer(() => directory.close());
  expect(await directory.find()).toMatchObject([{ place: service.addresses[0] }]);
  relayedFirst.resolve();
  expect(await directory.find(NAME, "everywhere")).toMatchObject([{ place: host.address }]);
});

test("a relayed caller reads a refusal, and does not reach the guest's own relay", async () => {
  await using home = new TestHome();
  const { seek, relayed } = await stage(home);
  await seek();
  expect((await rejection(dialPort(await relayed(), RELAY, NEVER))).message).toContain("does not offer");
});

test("a relay passes no more bytes than its owner allows", async () => {
  await using home = new TestHome();
  const { seek, connect } = await stage(home, { ...BOUNDS, bytesPerSecond: 100 * KIB });
  await seek();
  const client = await connect();
  const beganAtMs = performance.now();
  await client.call("echo", ["x".repeat(150 * KIB)]);
  // Both directions count, and the first second's bytes pass at once.
  expect(performance.now() - beganAtMs).toBeGreaterThan(1.9 * SECOND);
});

test("a relay seats only its authors' hosts, and no more than its owner allows", async () => {
  await using home = new TestHome();
  const { relay, seek } = await stage(home, { ...BOUNDS, authors: [] });
  const unwanted = await seek();
  unwanted.close();
  expect(unwanted).toMatchObject({ relays: [], missedBy: relay.address });
  relay.port.relay.allow({ ...BOUNDS, guestsMax: 1 });
  expect([(await seek()).relays.length, (await seek()).relays.length]).toEqual([1, 0]);
  relay.port.relay.allow(BOUNDS);
  await Promise.all(Array.from({ length: ADDRESS_GUESTS_MAX }, () => seek()));
  expect(await guestsAt(relay.address, AUTHOR)).toHaveLength(ADDRESS_GUESTS_MAX);
});

test("a vouched host takes a stranger's seat at a full relay, and a stranger cannot pose as it", async () => {
  await using home = new TestHome();
  const { relay, host, seek } = await stage(home, { ...BOUNDS, guestsMax: 1 });
  const stranger = await seek(undefined, createKeyPair());
  relay.port.relay.allow({ ...BOUNDS, guestsMax: 1, vouched: new Map([[AUTHOR, [host.key]]]) });
  expect((await seek(undefined, createKeyPair())).relays).toEqual([]);
  expect((await seek()).relays).toEqual([relay.address]);
  await until(() => stranger.relays.length === 0, "the stranger's seat to end");
});

test("a guest takes one seat at an address, however many relays are announced there", async () => {
  await using home = new TestHome();
  const { announced, seek } = await stage(home);
  const second = await openPort(home);
  second.port.relay.allow(BOUNDS);
  announced.push(second.address);
  expect((await seek()).relays).toHaveLength(1);
});

test("guests that come and go do not change what a relay announces", async () => {
  await using home = new TestHome();
  const { relay, seek } = await stage(home);
  for (let count = 0; count < 3; count++) {
    (await seek()).close();
    await until(async () => (await guestsAt(relay.address, AUTHOR)).length === 0, "the seat to end");
  }
  expect([relay.changes.count, relay.port.relay.guestsOf]).toEqual([1, [AUTHOR]]);
  relay.port.relay.allow(undefined);
  expect(relay.port.relay.guestsOf).toEqual([]);
});

test("a host gets a seat at a relay that strangers keep too busy to dial back", async () => {
  await using home = new TestHome();
  const { relay, seek } = await stage(home);
  const silent = await tcpPort(home, () => {});
  const stranger = await portClient(relay.address, RELAY, NEVER);
  let isPressing = true;
  let refusals = 0;
  const pressing = Array.from({ length: 20 }, async () => {
    while (isPressing) await stranger.call("dialBack", [silent.port]);
  }).map((dials) => dials.catch(() => refusals++));
  await until(() => refusals > 0, "the relay to be busy");
  const guest = await seek();
  isPressing = false;
  silent.cut();
  await Promise.all(pressing);
  await stranger.close();
  expect(guest.relays).toEqual([relay.address]);
});

test("a call in flight fails as soon as the relay loses its guest", async () => {
  await using home = new TestHome();
  const { relay, announced, seek, connect } = await stage(home);
  const cable = await tcpPort(home, (socket) => {
    const onward = connectTcp(relay.port.local).on("error", () => {});
    socket.once("close", () => onward.destroy()).pipe(onward).pipe(socket);
  });
  announced[1] = `127.0.0.1:${cable.port}`;
  await seek();
  const client = await connect();
  const call = rejection(client.call("echo", [HANGS]));
  await client.call("echo", ["a"]);
  cable.cut();
  expect((await call).code).toBe("UNAVAILABLE");
  expect(await guestsAt(relay.address, AUTHOR)).toEqual([]);
});

test("one address has 32 relayed connections, and gets a closed one back", async () => {
  await using home = new TestHome();
  const { seek, connect } = await stage(home);
  await seek();
  const clients: RpcClient[] = [];
  while (clients.length < 32) clients.push(await connect());
  expect((await rejection(connect())).message).toContain("32 such connections");
  await clients[0]!.close();
  await until(() => connect().catch(() => undefined), "a free connection");
});

test("turning a relay off ends its seats and connections, and its guest returns when it is on again", async () => {
  await using home = new TestHome();
  const { relay, seek, connect } = await stage(home);
  const guest = await seek();
  const client = await connect();
  relay.port.relay.allow(undefined);
  expect((await rejection(client.call("echo", ["a"]))).code).toBe("UNAVAILABLE");
  await until(() => guest.relays.length === 0, "the seat to end");
  relay.port.relay.allow(BOUNDS);
  await until(() => guest.relays.length === 1, "a new seat");
  expect(await (await connect()).call("echo", ["a"])).toBe("a");
});

test("the port of the calls serves a history over HTTP and through a relay, and nothing that is not open", async () => {
  await using home = new TestHome();
  const { host, seek, relayed } = await stage(home);
  await storeHistory(ALICE.history);
  const item = `authors/${AUTHOR.slice("ed25519:".length)}`;
  const overHttp = (): Promise<Response> =>
    fetch(`http://${host.address}/cell/registry/1/${item}`, { keepalive: false });
  await seek();
  await using client = await portClient(await relayed(), SEED, NEVER);
  const overRelay = () => Array.fromAsync(client.stream("item", [item]) as AsyncIterable<Uint8Array>);
  expect((await overHttp()).status).toBe(404);
  expect((await rejection(overRelay())).code).toBe("NOT_FOUND");
  host.port.seed.catalog.update([{ authority: AUTHOR, service: "exchange" }]);
  expect(Buffer.concat(await overRelay()).toString()).toBe(ALICE.text);
  // Each connection gives its slot back.
  for (let count = 0; count < 2 * ADDRESS_DOWNLOADS_MAX; count++) {
    expect(await (await overHttp()).text()).toBe(ALICE.text);
  }
});

test("the guests of a relay are dropped together, and apart from the relay", () => {
  const [relay, first, second] = ["", "/0000000a", "/0000000b"].map((guest) => networkOfHost(`192.0.2.7:9046${guest}`));
  expect(relay).toBe("192.0.2.7");
  expect(first).toBe(second!);
  expect(first).not.toBe(relay!);
});
