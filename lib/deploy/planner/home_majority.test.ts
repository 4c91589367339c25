import { expect, test } from "bun:test";
import { homeMajorityWarning } from "./home_majority.ts";

/** Each node is NAME or NAME@ROUTER, and is public if its name begins with "web". */
function warningFor(cluster: string): string | undefined {
  const nodes = cluster.split(" ").map((word) => word.split("@"))
    .map(([node = "", router = null]) => ({ node, router, isPublic: node.startsWith("web") }));
  return homeMajorityWarning(["orders"], nodes);
}

test("a VPS with two boards at home is told the two lines", () => {
  expect(warningFor("web ann@home bob@home"))
    .toMatch(/^orders: .*\(ann and bob\).* arrive at web\. .*\n {2}failover = "manual"\n {2}min_copies = 1$/);
});

test.each([
  "web ann@home",
  "web ann bob",
  "web ann@home bob@office",
  "web1 web2 ann@home bob@home",
  "web1 web2@home bob@home",
  "cid ann@home bob@home",
])("%s is another shape", (cluster) => expect(warningFor(cluster)).toBeUndefined());
