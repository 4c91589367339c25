import { expect, test } from "bun:test";
import { eachInFolder, rejection } from "../../../base/testing/mod.ts";
import { ClusterKey, type ListedState, Place, type PlaceAccess } from "../place/mod.ts";
import { assertKeyFits, assertNewestKey } from "./fitting_key.ts";

const { writerKeys: OLD } = await ClusterKey.derive("the old key of the user");
const { writerKeys: NEW } = await ClusterKey.derive("the new key of the user");
const TEXT = Buffer.from("text");
let folder: string;
eachInFolder((made) => void (folder = made));

function stateOf(generation: number): ListedState {
  return { name: "", generation, sequence: 1, timeMs: 1, releases: "" };
}

test("at each step of a change, one key restores, and the other is told so", async () => {
  const access = (keys: PlaceAccess["keys"]): PlaceAccess => ({ place: folder, variables: {}, keys });
  const refusal = async (place: Place, generation: number, atMs: number | null): Promise<string> =>
    (await rejection(assertKeyFits(place, stateOf(generation), atMs))).message;
  const old = await Place.open(access(OLD));
  await old.beginGeneration();
  await old.cluster.write("before", TEXT);
  const changed = { ...access(NEW), earlierSecrets: [OLD.secret] };
  const writer = await Place.open(changed, await (await Place.open(changed)).nextGeneration());
  await assertKeyFits(old, stateOf(1), null);
  expect(await refusal(await Place.openWithEarlierKeys(access(NEW)), 1, null)).toContain("the key is wrong");

  await writer.cluster.write("after", TEXT);
  expect(writer.emptiedAtMs).toBe(-Infinity);
  const reader = await Place.openWithEarlierKeys(access(NEW));
  expect(await refusal(reader, 1, null)).toContain("an earlier key");
  expect(await refusal(old, 1, null)).toContain("--at");
  await assertKeyFits(old, stateOf(1), 2);

  await assertKeyFits(reader, stateOf(2), null);
  expect(await reader.cluster.read("before")).toEqual(TEXT);
  expect(await refusal(old, 2, 2)).toContain("has been replaced");
  for (const refused of [() => old.cluster.read("after"), () => old.assertOwn(), () => assertNewestKey(old)]) {
    await rejection(refused());
  }
});
