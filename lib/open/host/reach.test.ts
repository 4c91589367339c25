import { expect, test } from "bun:test";
import { type ReachFacts, reachOf, routerOf } from "./reach.ts";

const PUBLIC: ReachFacts = {
  port: 9046,
  dhtNodes: 3,
  router: undefined,
  visitor: undefined,
  missedBy: undefined,
  relays: [],
};
const ROUTER = "203.0.113.7";

test.each<[Partial<ReachFacts>, string, string]>([
  [{}, "untested", "no peer has got through"],
  [{ visitor: "198.51.100.2" }, "direct", "a peer at 198.51.100.2 has got through to TCP port 9046"],
  [{ visitor: "198.51.100.2", router: ROUTER }, "direct", "reachable"],
  [{ router: ROUTER }, "blocked", `behind a router at ${ROUTER}`],
  [{ missedBy: "198.51.100.2:9047" }, "blocked", "a peer at 198.51.100.2 cannot reach this machine"],
  [{ router: ROUTER, relays: ["198.51.100.2:9047"] }, "relayed", "through the relay at 198.51.100.2."],
  [{ dhtNodes: 0 }, "blocked", "knows no other node"],
  [{ dhtNodes: undefined, visitor: "198.51.100.2" }, "blocked", "no dht runs"],
])("%j is %s", (facts, state, text) => {
  expect<unknown>(reachOf({ ...PUBLIC, ...facts })).toEqual({ state, text: expect.stringContaining(text) });
});

test("a machine is behind a router only if the DHT sees it at an address that is not its own", () => {
  const seenAt = (address: string | undefined): string | undefined =>
    routerOf({ sockets: [{ id: "", listen: "0.0.0.0:9045", udp: "runtime", buckets: [], ...address && { address } }] });
  expect([`${ROUTER}:9045`, "127.0.0.1:9045", undefined].map(seenAt)).toEqual([ROUTER, undefined, undefined]);
});
