import { expect, test } from "bun:test";
import { conditionFor } from "../../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../../fleet/mod.ts";
import { announceEvents, nodesWithEvents } from "../node_events.ts";
import { choose } from "../choices.ts";
import { silentMembers } from "./silent_members.ts";

const RECENT = Object.fromEntries([conditionFor("0.5.0").split("=")]);
const NODES = [
  { id: "vps", labels: RECENT, managers: ["*"] },
  { id: "attic", labels: RECENT, managers: ["*"] },
  { id: "old", labels: {}, managers: ["*"] },
  { id: "foreign", labels: RECENT, managers: [] },
].map(({ id, labels, managers }) => ({ id, name: id, labels, spec: { managers } }));

/** Returns each node's fleet in a cluster whose backup vps writes. All nodes see the same records. */
function newCluster(): (self: string) => Fleet {
  const announcement = { key: "", payload: Buffer.from("generation place") };
  const records = new Map([["", { type: "cluster-backup", writer: "vps", body: announcement }]]);
  const node = (id: string) => NODES.find((one) => one.id === id);
  return (writer) => {
    const extensions = {
      read: ({ name }: ExtensionType) =>
        [...records.values()].filter((one) => one.type === name && one.body.payload.length),
      write: ({ name: type }: ExtensionType, key: string, payload: Uint8Array) =>
        records.set(`${writer} ${type} ${key}`, { type, writer, body: { key, payload: Buffer.from(payload) } }),
    };
    const view = { self: node(writer), node, extensions };
    return { view, nodes: () => [...NODES], opened: () => ({ view }), flushed() {} } as unknown as Fleet;
  };
}

test.each([false, true])("a member is awaited until it has said whether it stores events: %p", (hasEvents) => {
  const fleetOf = newCluster();
  expect(silentMembers(fleetOf("vps"), ["attic"])).toMatchObject([{ isLasting: false }]);
  announceEvents(fleetOf("attic"), hasEvents);
  expect(silentMembers(fleetOf("vps"), ["attic"])).toEqual([]);
  expect(nodesWithEvents(fleetOf("vps"))).toEqual(hasEvents ? [{ id: "attic", node: "attic" }] : []);
});

test("a deputy does not wait for the writer, whose own states have its events", () => {
  expect(silentMembers(newCluster()("attic"), ["vps"])).toEqual([]);
});

test("a member of the last release is named", () => {
  expect(silentMembers(newCluster()("vps"), ["old"]))
    .toEqual([{ what: expect.stringMatching(/events of old.*cell upgrade/), isLasting: true }]);
});

test("a member that the writer does not manage is named until the user excludes it", async () => {
  const fleet = newCluster()("vps");
  expect(silentMembers(fleet, ["foreign"])).toMatchObject([{ isLasting: true }]);
  await choose(fleet, "foreign", false);
  expect(silentMembers(fleet, ["foreign"])).toEqual([]);
});
