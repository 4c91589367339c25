/** A process that writes entries into the folder that it is given, and prints each index once it is durable. */
import { FolderDisk } from "../folder_disk.ts";
import { RaftLogStore } from "../raft_log_store.ts";
import { commands } from "./sample_writes.ts";

/** It ends by itself if nobody kills it. */
const ENTRIES_MAX = 100_000;
const ENTRIES = 10;
const WRITES_IN_FLIGHT = 5;

const { store, stored } = await RaftLogStore.open(FolderDisk.open(process.argv[2]!), {});
const start = stored.entries.length;
for (let count = 0; count < ENTRIES_MAX;) {
  const writes: Promise<void>[] = [];
  for (; writes.length < WRITES_IN_FLIGHT; count += ENTRIES) {
    const last = start + count + ENTRIES;
    writes.push(store.write(commands(last - ENTRIES + 1, last)).then(() => console.log(last)));
  }
  await Promise.all(writes);
}
await store.close();
