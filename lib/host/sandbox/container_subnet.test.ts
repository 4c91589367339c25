import { expect, test } from "bun:test";
import { freeSubnet } from "./container_subnet.ts";

/** The kernel's `fib_trie` for these routes. */
function trieOf(routes: readonly string[]): string {
  const leaves = routes.map((route) => route.split("/")).map(([address, bits]) =>
    `  |-- ${address}\n    /${bits} link UNICAST`
  );
  return `Main:\n+-- 0.0.0.0/0 3 0 5\n  |-- 0.0.0.0\n    /1 universe UNICAST\n    /0 universe UNICAST\n${
    leaves.join("\n")
  }\n`;
}

test.each([
  [["192.168.1.0/24", "10.0.1.0/24", "10.0.3.0/24", "128.0.0.0/1"], "10.0.2"],
  [["10.0.2.0/24"], "172.29.254"],
  [["10.0.2.50/32"], "172.29.254"],
  [["10.0.0.0/16", "172.16.0.0/12"], "192.168.254"],
  [["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"], "198.19.254"],
])("beside the routes %j, a container is in %s", (routes, subnet) => {
  expect(freeSubnet(trieOf(routes))).toBe(subnet);
});
