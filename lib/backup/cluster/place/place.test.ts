import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rejection, thrownBy } from "../../../base/testing/mod.ts";
import { BackupKey, Repository } from "../../../data/backup/mod.ts";
import { ClusterKey, sealPiece, secretOfFolder } from "./keys.ts";
import { dataFolder, Place, type PlaceAccess } from "./place.ts";

const KEY = await ClusterKey.derive("the key of the user");
const TEXT = Buffer.from("text");

function newPlace(): PlaceAccess & Disposable {
  const place = mkdtempSync(join(tmpdir(), "cell-place-"));
  return { place, variables: {}, keys: KEY.writerKeys, [Symbol.dispose]: () => rmSync(place, { recursive: true }) };
}

test("the writer's keys open no piece, and a service's key opens no other folder", async () => {
  const sealed = sealPiece(KEY.writerKeys, TEXT);
  expect(KEY.openPiece("piece", sealed)).toEqual(TEXT);
  const ofWriter = await ClusterKey.derive(KEY.writerKeys.secret);
  expect(thrownBy(() => ofWriter.openPiece("piece", sealed))).toMatchObject({ code: "DATA_LOSS" });

  using access = newPlace();
  const place = await Place.open(access);
  await place.beginGeneration();
  await place.cluster.write("object", TEXT);
  const key = await BackupKey.derive(secretOfFolder(access.keys, dataFolder("notes")));
  expect(await rejection(new Repository("", place.cluster.storage, key).read("object"))).toMatchObject({
    code: "DATA_LOSS",
  });
  for (const name of ["../../cluster/object", "/cluster", "a/../..", ""]) {
    expect(await rejection(place.storageOf(dataFolder("notes")).get(name))).toMatchObject({ code: "INVALID_ARGUMENT" });
  }
});

test("only the newest generation writes and deletes, and a reader does neither", async () => {
  using access = newPlace();
  const first = await (await Place.open(access)).beginGeneration();
  const restored = await Place.open(access);
  await restored.beginGeneration();
  await restored.cluster.write("object", TEXT);
  for (const { cluster } of [await Place.open(access, first), await Place.open(access)]) {
    for (const change of [() => cluster.write("other", TEXT), () => cluster.storage.remove("object")]) {
      expect(await rejection(change())).toMatchObject({ code: "FAILED_PRECONDITION" });
    }
  }
  expect(await restored.cluster.read("object")).toEqual(TEXT);
});

test("the writer marks its generation again in a place that was emptied", async () => {
  using access = newPlace();
  const place = await Place.open(access);
  const name = await place.beginGeneration();
  rmSync(join(access.place, "cluster"), { recursive: true });
  await place.assertOwn();
  expect((await place.newestGeneration())?.name).toBe(name);
});

test("a listing leaves out the files of other programs", async () => {
  using access = newPlace();
  const place = await Place.open(access);
  await place.beginGeneration();
  await place.cluster.write("pieces/one", TEXT);
  for (const name of [".DS_Store", "._one", "one (copy)"]) {
    writeFileSync(join(access.place, "cluster/pieces", name), "");
  }
  expect(await place.pieces()).toEqual(["pieces/one"]);
});

test("a generated key may be typed in capitals and with spaces, and any other key only as it is", async () => {
  const keysOf = async (text: string): Promise<unknown> => (await ClusterKey.derive(text)).writerKeys;
  const key = "0123abcd-".repeat(5).slice(0, -1);
  expect(await keysOf(key.toUpperCase().replaceAll("-", " "))).toEqual(await keysOf(key));
  expect(await keysOf("THE KEY OF THE USER")).not.toEqual(KEY.writerKeys);
});

test.skipIf(process.platform !== "linux")(
  "a place that was a mount point is not begun anew in the folder beneath its disk",
  async () => {
    const mounted = await Place.open({ place: "/proc", variables: {}, keys: KEY.writerKeys });
    await mounted.newestGeneration();
    using beneath = newPlace();
    const { isMountPoint = false } = mounted.knownAccess;
    const rebooted = await Place.open({ ...beneath, isMountPoint }, "generations/1-00000000-00000000");
    await expect(rebooted.assertOwn()).rejects.toThrow("no longer mounted");
  },
);
