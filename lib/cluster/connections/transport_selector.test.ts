import { expect, test } from "bun:test";
import {
  afterPing,
  FAR_MS,
  LOSS_MEMORY_ANSWERS,
  NEAR_MS,
  TransportSelector,
  TRIPS_KEPT,
  UNKNOWN_PATH,
} from "./transport_selector.ts";

type Ping = number | undefined;
const LOST = undefined;

const times = (count: number, ...pings: Ping[]): Ping[] => Array.from({ length: count }, () => pings).flat();

/** The transports that a path has in turn, from before its first ping. */
function choices(pings: readonly Ping[]): string {
  let path = UNKNOWN_PATH;
  const seen = [path.transport];
  for (const ping of pings) {
    path = afterPing(path, ping);
    if (path.transport !== seen.at(-1)) seen.push(path.transport);
  }
  return seen.join(" ");
}

test.each<[string, Ping[], string]>([
  ["a near node takes TLS from its first answer", [0.3], "quic tls"],
  ["a far node keeps QUIC", times(100, NEAR_MS), "quic"],
  ["some slow answers of a busy node change nothing", [1, ...times(TRIPS_KEPT - 1, 400), 1], "quic tls"],
  ["a node that has moved away takes QUIC", [1, ...times(TRIPS_KEPT, FAR_MS)], "quic tls quic"],
  ["a round trip around the limit does not flap", times(9, ...times(20, 4), ...times(20, 9)), "quic tls"],
  ["an outage is one loss, which changes nothing", [1, ...times(30, LOST), 1], "quic tls"],
  ["answers that come after their time are no losses", times(9, 1, LOST, 700), "quic tls"],
  ["rare losses change nothing", times(9, ...times(LOSS_MEMORY_ANSWERS, 1), LOST), "quic tls"],
  ["a second loss ends TLS", [1, LOST, 1, LOST, 1], "quic tls quic"],
  ["a path that goes on losing keeps QUIC", [1, LOST, 1, ...times(9, LOST, ...times(200, 1))], "quic tls quic"],
  ["a mended path takes TLS again", [1, LOST, 1, LOST, ...times(LOSS_MEMORY_ANSWERS + 1, 1)], "quic tls quic tls"],
])("%s", (_, pings, expected) => {
  expect(choices(pings)).toBe(expected);
});

test("the record of a path is bounded", () => {
  const { tripsMs, lossAges } = times(1_000, 1, LOST).reduce(afterPing, UNKNOWN_PATH);
  expect([tripsMs.length, lossAges.length]).toEqual([TRIPS_KEPT, 2]);
});

test("each node has its own choice, a change is told once, and a node that is gone begins anew", () => {
  const told: string[] = [];
  const transports = new TransportSelector((node) => told.push(node));
  for (const ping of [LOST, 1, 1]) transports.onPing("near", ping);
  transports.onPing("far", 40);
  expect([told, transports.isTlsFaster("near"), transports.isTlsFaster("far")]).toEqual([["near"], true, false]);
  transports.forget("near");
  expect(transports.isTlsFaster("near")).toBe(false);
});
