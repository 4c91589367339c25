import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY } from "../../../base/mod.ts";
import { ClusterKey, dataFolder, Place, type State, STATE_FORMAT, stateName } from "../place/mod.ts";
import { lostPieces, prune } from "./upkeep.ts";

const { writerKeys: keys } = await ClusterKey.derive("the key of the user");

async function newPlace(): Promise<Place & Disposable> {
  const folder = mkdtempSync(join(tmpdir(), "cell-place-"));
  const place = await Place.open({ place: folder, variables: {}, keys });
  await place.beginGeneration();
  return Object.assign(place, { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) });
}

/** Stores a state in which each service has one piece and one object of data. */
async function addState(place: Place, day: number, services: string[]): Promise<State> {
  const releases = String(day).padStart(8, "0");
  const state: State = {
    ...{ format: STATE_FORMAT, cluster: "", node: "vps", members: [], hosts: [], uncovered: [], releases },
    services: services.map((name) => ({ name, backup: "cluster", hasCopy: true })),
    parts: services.map((name) => ({ name, digest: name, pieces: [`pieces/${name}`] })),
  };
  for (const name of services) {
    await place.cluster.write(`pieces/${name}`, new Uint8Array(1));
    await place.storageOf(dataFolder(name)).put("object", new Uint8Array(1));
  }
  const name = stateName({ generation: 1, sequence: day, timeMs: day * DAY, releases });
  await place.cluster.write(name, Buffer.from(JSON.stringify(state)));
  return state;
}

test("pruning deletes the pieces and the data that only expired states need", async () => {
  using place = await newPlace();
  await addState(place, 1, ["gone", "stays"]);
  await addState(place, 2, ["recent", "stays"]);
  await addState(place, 40, ["stays"]);
  await prune(place);
  expect((await place.pieces()).sort()).toEqual(["pieces/recent", "pieces/stays"]);
  const hasData = (name: string): Promise<boolean> => place.storageOf(dataFolder(name)).has("object");
  expect(await Promise.all(["gone", "recent", "stays"].map(hasData))).toEqual([false, true, true]);
});

test("a verification finds missing and damaged pieces", async () => {
  using place = await newPlace();
  const state = await addState(place, 1, ["damaged", "intact", "missing"]);
  await place.cluster.storage.remove("pieces/missing");
  writeFileSync(join(place.access.place, "cluster/pieces/damaged"), "other");
  expect([...await lostPieces(place, state)].sort()).toEqual(["pieces/damaged", "pieces/missing"]);
});
