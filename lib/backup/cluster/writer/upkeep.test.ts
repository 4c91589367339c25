import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY } from "../../../base/mod.ts";
import { BackupKey, Repository } from "../../../data/backup/mod.ts";
import { eventsBackupName } from "../node_events.ts";
import { ClusterKey, dataFolder, Place, secretOfFolder, type State, STATE_FORMAT, stateName } from "../place/mod.ts";
import { lostPieces, prune } from "./upkeep.ts";

const CHUNK = "chunks/1/0123456789abcdef0123456789abcdef";
const { writerKeys: keys } = await ClusterKey.derive("the key of the user");

async function newPlace(): Promise<Place & Disposable> {
  const folder = mkdtempSync(join(tmpdir(), "cell-place-"));
  const place = await Place.open({ place: folder, variables: {}, keys });
  await place.beginGeneration();
  return Object.assign(place, { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) });
}

/** Stores a state in which each service has one piece and one object of data. */
async function addState(place: Place, day: number, services: string[], nodeIds: string[] = []): Promise<State> {
  const releases = String(day).padStart(8, "0");
  const state: State = {
    ...{ format: STATE_FORMAT, cluster: "", node: "vps", members: [], hosts: [], uncovered: [], releases },
    nodeIds,
    services: services.map((name) => ({ name, backup: "cluster", hasCopy: true })),
    parts: services.map((name) => ({ name, digest: name, pieces: [`pieces/${name}`] })),
  };
  for (const name of services) {
    await place.cluster.write(`pieces/${name}`, new Uint8Array(1));
    await place.storageOf(dataFolder(name)).put(CHUNK, new Uint8Array(1));
  }
  const name = stateName({ generation: 1, sequence: day, timeMs: day * DAY, releases });
  await place.cluster.write(name, Buffer.from(JSON.stringify(state)));
  return state;
}

async function pruneOnDay40(place: Place): Promise<void> {
  await prune(place, Object.fromEntries((await place.states()).map(({ name, timeMs }) => [name, 40 * DAY - timeMs])));
}

test("pruning deletes the pieces and the data that only expired states need", async () => {
  using place = await newPlace();
  await addState(place, 1, ["gone", "stays"]);
  await addState(place, 2, ["recent", "stays"]);
  await addState(place, 40, ["stays"]);
  const key = await BackupKey.derive(secretOfFolder(keys, dataFolder("gone")));
  const gone = new Repository("", place.storageOf(dataFolder("gone")), key);
  await gone.addGeneration(1, { dataId: "id", epoch: 1 }, DAY, { chunks: [CHUNK], checksum: "" });
  await prune(place, {});
  expect([(await place.states()).length, (await gone.generations()).length]).toEqual([3, 1]);
  await pruneOnDay40(place);
  expect(await gone.generations()).toEqual([]);
  expect((await place.pieces()).sort()).toEqual(["pieces/recent", "pieces/stays"]);
  const hasData = (name: string): Promise<boolean> => place.storageOf(dataFolder(name)).has(CHUNK);
  expect(await Promise.all(["gone", "recent", "stays"].map(hasData))).toEqual([false, true, true]);
});

test("pruning deletes the events of a node that only expired states list", async () => {
  using place = await newPlace();
  const ids = ["gone", "recent", "stays"];
  const eventsOf = (id: string) => place.storageOf(dataFolder(eventsBackupName(id)));
  for (const id of ids) await eventsOf(id).put(CHUNK, new Uint8Array(1));
  await addState(place, 1, [], ids);
  await addState(place, 2, [], ["recent", "stays"]);
  await addState(place, 40, [], ["stays"]);
  await pruneOnDay40(place);
  expect(await Promise.all(ids.map((id) => eventsOf(id).has(CHUNK)))).toEqual([false, true, true]);
});

test("a verification finds missing and damaged pieces", async () => {
  using place = await newPlace();
  const state = await addState(place, 1, ["damaged", "intact", "missing", "unseen"]);
  await place.cluster.storage.remove("pieces/missing");
  for (const name of ["damaged", "unseen"]) writeFileSync(join(place.access.place, "cluster/pieces", name), "other");
  expect([...await lostPieces(place, state, ["pieces/intact", "pieces/of-an-old-state"])]).toEqual(["pieces/missing"]);
  const lost = await lostPieces(place, state, ["pieces/damaged"]);
  expect([...lost].sort()).toEqual(["pieces/damaged", "pieces/missing", "pieces/unseen"]);
});

test.each([
  ["data/gone", "generations/1-1-1-0123456789abcdef0123456789abcdef-00000000-00000000"],
  ["data/gone/own", "generations/1-1-1-0123456789abcdef0123456789abcdef-00000000-00000000"],
  ["data/gone/other-cluster", "cluster/generations/1-00000000-00000000"],
])("pruning leaves another backup whose place is %s", async (folder, name) => {
  using place = await newPlace();
  await addState(place, 1, ["gone"]);
  await addState(place, 2, []);
  await addState(place, 40, []);
  await place.storageOf(folder).put(name, new Uint8Array(1));
  await pruneOnDay40(place);
  expect(await place.pieces()).toEqual([]);
  expect(await place.storageOf(folder).has(name)).toBe(true);
});
