import { expect, test } from "bun:test";
import type { Directory, Endpoint, KeptSpecies } from "../../rpc/routing/mod.ts";
import { instancesForConnection } from "./instances_for_connection.ts";

function endpointOf(id: string, species: string, release: number): Endpoint {
  return { id, species, release, distance: 1, dial: () => Promise.reject(new Error("nobody dials")) };
}

const RUNNING = [endpointOf("ann/s@1", "b", 2), endpointOf("ann/s@2", "b", 3), endpointOf("bob/s@1", "b", 2)];
const CANARY = { share: 0.05, species: "b", replaces: "b", release: 3, replacedRelease: 2, node: "ann" };

async function idsFor(
  kept: KeptSpecies,
  species: string | undefined,
  running = RUNNING,
): Promise<string[]> {
  const directory: Directory = {
    list: () => Promise.resolve(running),
    find: () => Promise.resolve(running),
    keptSpecies: () => kept,
    wake: (_, woken) => Promise.resolve([endpointOf("bob/s@2", woken, 1)]),
  };
  return (await instancesForConnection(directory, "s", species)).map(({ id }) => id);
}

test("a canary gets no whole connection", async () => {
  const kept = { species: [], canary: CANARY };
  expect(await idsFor(kept, "b")).toEqual(["ann/s@1", "bob/s@1"]);
});

test("only a species that the cluster keeps is woken", async () => {
  expect(await idsFor({ species: ["b", "a"] }, "a")).toContain("bob/s@2");
  expect(await idsFor({ species: ["b", "a"] }, "z")).not.toContain("bob/s@2");
});

test("a canary gets a connection only while the release before is down on all nodes", async () => {
  const kept = { species: [], canary: CANARY };
  expect(await idsFor(kept, "b", RUNNING.slice(1))).toEqual(["bob/s@1"]);
  expect(await idsFor(kept, "b", RUNNING.slice(1, 2))).toEqual(["ann/s@2"]);
});

test("a client without a species of its own is never connected to an old one", async () => {
  const kept = { species: ["b", "a"], newest: ["b"] };
  const old = endpointOf("cid/s@1", "a", 9);
  expect(await idsFor(kept, undefined, [old])).toEqual(["bob/s@2"]);
  expect(await idsFor(kept, "z", [old, RUNNING[0]!])).toEqual(["ann/s@1"]);
});
