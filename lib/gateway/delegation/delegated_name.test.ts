import { expect, test } from "bun:test";
import { DAY, LEAVE_ANSWERS_MS } from "../../base/mod.ts";
import type { GatewayReport, PublicZone } from "../../service/agent_api/mod.ts";
import { DelegatedName } from "./delegated_name.ts";
import { DELEGATED_NAME, PUBLIC_ADDRESSES } from "./records.ts";

const NAME = "edge.example.com";
const [ONE, TWO] = ["203.0.113.1", "203.0.113.2"];
const READY: GatewayReport = {
  sentAtMs: 0,
  gateway: { httpPort: 80, httpsPort: 443, acmeUrl: "", acmeEmail: null, acmeCa: null },
  loaded: "1",
  nameServer: { listenHost: "::", isLeaving: false, problem: null },
};
const LEAVING: GatewayReport = { ...READY, nameServer: { ...READY.nameServer!, isLeaving: true } };

/** Two public nodes that hear each other's records at once. */
class World {
  nowMs = 0;
  /** The payloads, by "TYPE WRITER". */
  readonly records = new Map<string, Uint8Array>();
  readonly one = new Node(this, "one", [ONE]);
  readonly two = new Node(this, "two", [TWO]);

  constructor() {
    this.one.delegated.set(NAME);
    this.one.zone();
    this.two.zone();
  }
}

class Node {
  isLive = true;
  isSuspect = false;
  startedAtMs = 1;
  readonly spec = { isDrained: false };
  readonly name: string;
  readonly delegated: DelegatedName;

  constructor(world: World, readonly id: string, public addresses: string[]) {
    this.name = id;
    this.delegated = new DelegatedName({
      view: () => ({
        self: this,
        isListening: false,
        extensions: {
          read: (type) =>
            [...world.records].filter(([key, payload]) => key.startsWith(`${type.name} `) && payload.length > 0)
              .map(([key, payload]) => ({ writer: key.split(" ")[1]!, body: { payload } })),
          write: (type, _key, payload) => void world.records.set(`${type.name} ${id}`, payload),
        },
      }),
      nodes: () => [world.one, world.two],
      isPublic: () => true,
      addresses: () => this.addresses,
      steadyMs: () => world.nowMs,
      wallMs: () => world.nowMs,
    });
  }

  zone(report: GatewayReport = READY): PublicZone {
    return this.delegated.zoneFor(this, report)!;
  }
}

test("both nodes answer with both addresses, and with servers whose names show no node", () => {
  const { one, two } = new World();
  const nameServers = ["ns-203-0-113-1.example.com", "ns-203-0-113-2.example.com"];
  for (const node of [one, two]) expect(node.zone()).toMatchObject({ name: NAME, addresses: [ONE, TWO], nameServers });
});

test.each<[string, (node: Node) => unknown]>([
  ["is suspected", (node) => node.isSuspect = true],
  ["has failed", (node) => node.isLive = false],
  ["has booted, and has not spoken since", (node) => node.startedAtMs++],
  ["is drained", (node) => (node.spec.isDrained = true, node.zone())],
  ["stops", (node) => node.delegated.leave()],
  ["has lost its gateway", (node) => node.delegated.detach(node)],
  ["has a gateway that stops", (node) => node.zone(LEAVING)],
  ["has no port 443", (node) => node.zone({ ...READY, gateway: { ...READY.gateway!, httpsPort: null } })],
  ["has no public address", (node) => (node.addresses = [], node.zone())],
])("a node that %s is not in the answers", (_, change) => {
  const { one, two } = new World();
  change(two);
  expect(one.zone().addresses).toEqual([ONE]);
});

test("a node that leaves is awaited until its last answer has expired", () => {
  const world = new World();
  world.nowMs += 10 * LEAVE_ANSWERS_MS;
  expect(world.one.zone(LEAVING)).toMatchObject({ addresses: [TWO], isAwaited: true });
  world.nowMs += LEAVE_ANSWERS_MS - 1;
  expect(world.one.zone(LEAVING).isAwaited).toBe(true);
  world.nowMs += 1;
  expect(world.one.zone(LEAVING).isAwaited).toBe(false);
});

test("if no node serves, each answers with itself, and none waits", () => {
  const { one, two } = new World();
  two.isLive = false;
  one.spec.isDrained = true;
  expect(one.zone()).toMatchObject({ addresses: [ONE], isAwaited: false });
});

test("a gateway that another one replaces does not wait, and its node stays in the answers", () => {
  const { one, two } = new World();
  one.delegated.zoneFor({}, READY);
  expect(one.zone(LEAVING).isAwaited).toBe(false);
  expect(two.zone().addresses).toEqual([ONE, TWO]);
});

test("the name outlasts the node that set it, and its removal outlasts a clock that is behind", () => {
  const world = new World();
  world.records.delete(`${DELEGATED_NAME.name} one`);
  expect(world.two.zone().name).toBe(NAME);
  expect(() => world.two.delegated.set("other.example.com")).toThrow(`${NAME} is delegated`);
  world.nowMs = -1000;
  world.two.delegated.set(null);
  expect(world.one.zone()).toBeNull();
});

test.each([
  "x",
  "null",
  '{"number":1e99,"name":"a.b.c"}',
  '{"number":9999,"name":"a..c"}',
  '{"number":9999,"name":["a.b.c"]}',
  '{"startedAtMs":1,"addresses":["host"],"isServing":true,"problem":null}',
  '{"startedAtMs":1,"addresses":"203.0.113.2","isServing":true,"problem":null}',
  '{"startedAtMs":1,"addresses":["203.0.113.2"],"isServing":true,"problem":{}}',
])("the record %s is passed over", (json) => {
  const world = new World();
  for (const type of [DELEGATED_NAME, PUBLIC_ADDRESSES]) world.records.set(`${type.name} two`, Buffer.from(json));
  expect(world.one.zone()).toMatchObject({ name: NAME, addresses: [ONE] });
});

test("a statement with the longest addresses and a long problem fits a record", () => {
  const { one, records } = new World();
  one.startedAtMs = 1e13;
  one.addresses = [..."12"].flatMap((end) => [`203.100.113.20${end}`, `2001:0db8${":ffff".repeat(5)}:fff${end}`]);
  one.zone({ ...READY, nameServer: { ...READY.nameServer!, problem: 'ü"\n'.repeat(500) } });
  expect(records.get(`${PUBLIC_ADDRESSES.name} one`)!.length).toBeWithin(300, 513);
});

test("no record of a stolen node keeps the user from setting the name again", () => {
  for (const number of [Number.MAX_SAFE_INTEGER, 999 * 365 * DAY]) {
    const { one, records } = new World();
    records.set(`${DELEGATED_NAME.name} two`, Buffer.from(JSON.stringify({ number, name: null })));
    one.zone();
    records.delete(`${DELEGATED_NAME.name} two`);
    one.delegated.set(NAME);
    expect(one.zone()?.name).toBe(NAME);
  }
});
