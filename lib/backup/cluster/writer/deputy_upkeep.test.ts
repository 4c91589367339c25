import { expect, test } from "bun:test";
import { DAY } from "../../../base/mod.ts";
import { eachInFolder } from "../../../base/testing/mod.ts";
import { ClusterKey, Place, STATE_FORMAT, stateName } from "../place/mod.ts";
import { pruneDeputyStates } from "./deputy_upkeep.ts";
import { prune } from "./upkeep.ts";

const { writerKeys: keys } = await ClusterKey.derive("the key of the user");
let folder: string;
eachInFolder((made) => void (folder = made));

async function addState(place: Place, day: number, names: readonly string[]): Promise<void> {
  const pieces = names.map((name) => `pieces/${name}`);
  for (const piece of pieces) await place.cluster.write(piece, new Uint8Array(1));
  const name = stateName({ generation: 1, sequence: day, timeMs: day * DAY, releases: String(day).padStart(8, "0") });
  await place.cluster.write(
    name,
    Buffer.from(JSON.stringify({ format: STATE_FORMAT, services: [], parts: [{ pieces }] })),
  );
}

test("neither node prunes the other's recent pieces, and the writer deletes what a deputy has left long ago", async () => {
  const writer = await Place.open({ place: folder, variables: {}, keys });
  await writer.beginGeneration();
  const deputy = writer.ofDeputy();
  await addState(writer, 20, ["of-writer"]);
  await addState(deputy, 1, ["old", "shared"]);
  await addState(deputy, 21, ["shared"]);
  await writer.cluster.write("pieces/uploading", new Uint8Array(1));
  await prune(deputy, {});
  expect((await writer.pieces()).sort()).toEqual(["pieces/of-writer", "pieces/uploading"]);

  await deputy.cluster.write("pieces/uploading", new Uint8Array(1));
  await prune(writer, {});
  await pruneDeputyStates(writer);
  expect((await deputy.states()).map(({ sequence }) => sequence)).toEqual([21]);
  expect((await deputy.pieces()).sort()).toEqual(["pieces/shared", "pieces/uploading"]);
});
