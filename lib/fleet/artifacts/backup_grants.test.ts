import { afterEach, beforeEach, expect, test } from "bun:test";
import { takeBackupGrants } from "./backup_grants.ts";
import type { ArtifactSet } from "./cluster_interface.ts";
import { SealKey } from "./node_seal_key.ts";
import { EnvelopeStore } from "./secret_envelope_store.ts";
import { InMemoryCluster, type InMemoryNode } from "./testing/in_memory_cluster.ts";

let cluster: InMemoryCluster;
let writer: InMemoryNode;
let board: InMemoryNode;

beforeEach(() => {
  cluster = new InMemoryCluster();
  writer = cluster.join("vps");
  board = cluster.join("board");
  cluster.allowed = ["board"];
});
afterEach(() => cluster[Symbol.dispose]());

async function releaseWith(value: string, before?: ArtifactSet): Promise<ArtifactSet> {
  const change = { service: "hello", before, readers: cluster.readers, secrets: [{ name: "WORD", value }] };
  const release = {
    service: "hello",
    package: board.build("code"),
    settings: await board.manager.settings.seal(change),
  };
  await cluster.publish(...before === undefined ? [] : [before], release);
  return release;
}

const opened = ({ settings }: ArtifactSet): object => writer.manager.settings.open("hello", settings!);

test("the writer opens collected settings only with the backup's key, and the reader lists it", async () => {
  const backup = new SealKey();
  const release = await releaseWith("red");
  const { backupGrants } = writer.manager;
  expect(backupGrants.covers(release, backup.publicKey)).toBe(false);
  await backupGrants.collect(release, backup.publicKey);
  expect(backupGrants.covers(release, backup.publicKey)).toBe(true);
  expect(() => opened(release)).toThrow("not sealed for this node");
  const [envelope] = new EnvelopeStore(board.folder).envelopes();
  expect(envelope!.readers.map(({ name }) => name)).toEqual(["board", "vps"]);

  takeBackupGrants(writer.folder, backup, writer.key);
  expect(opened(release)).toEqual({ WORD: "red" });
});

test("a new key of the backup gets grants of its own", async () => {
  const release = await releaseWith("red");
  const next = new SealKey();
  await writer.manager.backupGrants.collect(release, new SealKey().publicKey);
  await writer.manager.backupGrants.collect(release, next.publicKey);
  takeBackupGrants(writer.folder, next, writer.key);
  expect(opened(release)).toEqual({ WORD: "red" });
});

test("settings stay uncovered while their reader is silent", async () => {
  const { publicKey } = new SealKey();
  const release = await releaseWith("red");
  board.state = "silent";
  await expect(writer.manager.backupGrants.collect(release, publicKey)).rejects.toThrow("no node that can read them");
  expect(writer.manager.backupGrants.covers(release, publicKey)).toBe(false);
});

test("a reader grants no secret that was replaced, and the writer wants none", async () => {
  const first = await releaseWith("red");
  const [replaced] = new EnvelopeStore(board.folder).envelopes();
  await releaseWith("blue", first);
  expect(board.manager.backupGrants.serve(replaced!.id, writer.reader.id, new SealKey().publicKey)).toBeEmpty();
  expect(writer.manager.backupGrants.covers(first, new SealKey().publicKey)).toBe(true);
});

test("a writer that may run the service later gets the key for itself", async () => {
  const release = await releaseWith("red");
  await writer.manager.backupGrants.collect(release, new SealKey().publicKey);
  cluster.allowed = undefined;
  await writer.manager.obtain(release);
  expect(opened(release)).toEqual({ WORD: "red" });
});
