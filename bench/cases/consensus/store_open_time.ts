import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { FolderDisk, RaftLogStore } from "../../../lib/store/storage/mod.ts";
import type { Entry } from "../../../lib/raft/mod.ts";
import { type Case, compare, interleave } from "../../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const ENTRIES = 1_000_000;
const GROUP = 10_000;
const DATA = new Uint8Array(100).fill(7);

/** A member that starts again reads its log and its state machine. */
export const open: Case = {
  name: "consensus-open",
  summary: "opening a member's store with a log and a checkpoint of 1,000,000 entries",
  needsBinary: false,
  async measure({ resources, progress }) {
    const folder = join(resources.temporaryDirectory(), "member");
    progress(`writing ${ENTRIES} entries`);
    await fill(folder);
    const samples = await interleave(
      ROUNDS,
      () => timeOf(() => openMember(folder)),
      () => timeOf(() => readAll(folder)),
    );
    return [compare(samples, {
      metric: `log and checkpoint of ${ENTRIES} entries of ${DATA.length} bytes`,
      unit: "ms",
      reference: "reading the same files",
      target: { valueMax: 2_000 },
    })];
  },
};

async function fill(folder: string): Promise<void> {
  const { store } = await RaftLogStore.open(FolderDisk.open(folder), {});
  for (let first = 1; first < ENTRIES; first += GROUP) {
    const entries = Array.from({ length: GROUP }, (_, at): Entry => {
      return { index: first + at, term: 1, kind: "command", data: DATA };
    });
    const ballot = { term: 1, votedFor: undefined };
    await store.write({ sequence: 1, ballot, chunks: [], base: undefined, entries });
  }
  await store.saveCheckpoint(ENTRIES, machine());
  await store.close();
}

async function* machine(): AsyncGenerator<Uint8Array> {
  const chunk = new Uint8Array(GROUP * DATA.length).fill(7);
  for (let index = 0; index < ENTRIES; index += GROUP) yield chunk;
}

async function openMember(folder: string): Promise<void> {
  const { store } = await RaftLogStore.open(FolderDisk.open(folder), {});
  for await (const _ of store.readCheckpoint());
  await store.close();
}

function readAll(folder: string): void {
  for (const name of readdirSync(folder)) readFileSync(join(folder, name));
}

async function timeOf(act: () => void | Promise<void>): Promise<number> {
  const started = performance.now();
  await act();
  return performance.now() - started;
}
