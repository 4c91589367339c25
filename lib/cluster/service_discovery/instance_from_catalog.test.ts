import { expect, test } from "bun:test";
import type { CatalogEntry } from "../gossip/catalog/mod.ts";
import type { ClusterMember, NodeRecord } from "../gossip/mod.ts";
import { catalogInstance } from "./instance_from_catalog.ts";

const entry = {
  service: "hello",
  instance: "hello@1",
  node: "n",
  health: "degraded",
  quicPort: 7,
  tlsPort: 0,
  load: 0,
};
const record = { name: "pi", addresses: ["192.0.2.1"], nodePort: 9, region: "eu", zone: "a" };

function seenIn(state: ClusterMember["state"], isHeardDirectly = true, relays: Partial<NodeRecord>[] = []) {
  const member = { record: record as Partial<NodeRecord> as NodeRecord, state, isHeardDirectly };
  return catalogInstance(entry as CatalogEntry, member, relays as NodeRecord[]);
}

test("the relays of a node behind a router come first, except for its neighbours", () => {
  const relays = [{ addresses: ["203.0.113.7"], nodePort: 9043, nodeId: "c" }];
  expect(seenIn("alive", false, relays).endpoints.at(0)).toBe("relay:203.0.113.7:9043/c");
  expect(seenIn("alive", true, relays).endpoints.at(-1)).toBe("relay:203.0.113.7:9043/c");
});

test("an instance is as well as its node says, until that node itself answers nobody", () => {
  expect(seenIn("alive")).toMatchObject({ health: "degraded", endpoints: ["quic:192.0.2.1:7", "relay:192.0.2.1:9"] });
  expect(seenIn("alive")).not.toHaveProperty("isSilent");
  expect(seenIn("suspect")).toMatchObject({ health: "degraded", isSilent: true });
});
