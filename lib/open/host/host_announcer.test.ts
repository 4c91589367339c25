import { expect, test } from "bun:test";
import { natWarning } from "./host_announcer.ts";

function warningAt(address: string | undefined): string | undefined {
  const socket = { id: "", listen: "0.0.0.0:9045", udp: "runtime", buckets: [], ...address && { address } };
  return natWarning({ sockets: [socket] }, 9046);
}

test("a host is warned only if the DHT sees it at an address that is not its own", () => {
  expect(warningAt("203.0.113.7:9045")).toContain("203.0.113.7, behind a router");
  expect(warningAt("127.0.0.1:9045")).toBeUndefined();
  expect(warningAt(undefined)).toBeUndefined();
});
