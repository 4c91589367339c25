import { expect, test } from "bun:test";
import type { Random } from "../../base/sim/mod.ts";
import {
  forEachFixedSeed,
  mutateBytes,
  mutateJson,
  mutateText,
  mutateValue,
  SOAK_LIMIT_MS,
  soakSize,
} from "../../base/testing/mod.ts";
import { type Change, encodeChanges, FileTable } from "../changes/mod.ts";
import { BackupKey } from "./backup_key.ts";
import { encodeFrames } from "./frames.ts";
import { readBackup, replayFrames, Repository } from "./mod.ts";
import { ignoreDamage, segmentFolder } from "./repository.ts";
import { MemoryStorage } from "./testing/memory_storage.ts";

const KEY = await BackupKey.derive("the key of these tests");
const TIME_MS = Date.UTC(2026, 0);
const CHUNK = `chunks/1/${"0".repeat(32)}`;
const FIRST = changesOf("one");
const SECOND = changesOf("second");
const SNAPSHOT = { chunks: [CHUNK], checksum: checksumOf(FIRST) };
const FRAME = { changes: encodeChanges(SECOND), mark: { timeMs: TIME_MS + 1, checksum: checksumOf(SECOND) } };

function changesOf(word: string): Change[] {
  return [
    { kind: "file", path: "word", size: word.length, mode: 0o600, blockBytes: 4096, modifiedMs: TIME_MS },
    { kind: "write", path: "word", offset: 0, bytes: Buffer.from(word) },
  ];
}

function checksumOf(changes: readonly Change[]): string {
  const table = new FileTable();
  for (const change of changes) table.apply(change);
  return table.checksum;
}

/** Returns a backup with one snapshot and one segment. One object is damaged, renamed, or sealed with odd contents. */
async function oddBackup(random: Random): Promise<Repository> {
  const storage = new MemoryStorage();
  const repository = new Repository("memory", storage, KEY);
  const id = await repository.addGeneration(1, { dataId: "shop", epoch: 1 }, TIME_MS, SNAPSHOT);
  const segment = `${segmentFolder(id)}/0-${TIME_MS + 1}`;
  await repository.write(CHUNK, encodeChanges(FIRST));
  await repository.write(segment, encodeFrames([FRAME]));
  const [name, { bytes }] = random.pick([...storage.objects]);
  await random.pick([
    () => storage.put(name, mutateBytes(bytes, random)),
    () => storage.remove(name).then(() => storage.put(mutateText(name, random, ["0", "99999"]), bytes)),
    () => storage.put(name.replace("/1", "/2").replace(`${TIME_MS}`, `${mutateValue(TIME_MS, random)}`), bytes),
    () => repository.write(`generations/${id}`, Buffer.from(mutateJson(SNAPSHOT, random))),
    () => repository.write(CHUNK, encodeChanges(mutateValue(FIRST, random))),
    () => repository.write(segment, encodeFrames([mutateValue(FRAME, random)])),
    () => repository.write(segment, mutateBytes(encodeFrames([FRAME]), random)),
  ])();
  return repository;
}

test("a mutated backup gives a state that was saved, or counts as damaged, so that its owner replaces it", async () => {
  await forEachFixedSeed(soakSize(60, 20_000), async (random) => {
    const frames = readBackup(await oddBackup(random), random.pick([Infinity, TIME_MS + 1]));
    await replayFrames(frames).then(
      ({ bytes, time }) => {
        expect(bytes).toBeOneOf(["one".length, "second".length]);
        expect(time).toBeValidDate();
      },
      (error: Error) => /has no backup|reaches back only|another key/.test(error.message) || ignoreDamage(error),
    );
  });
}, SOAK_LIMIT_MS);
