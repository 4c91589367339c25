import { fdatasyncSync, mkdirSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { FolderDisk, RaftLogStore } from "../../../lib/store/storage/mod.ts";
import type { Entry } from "../../../lib/raft/mod.ts";
import { workerUrl } from "./sqlite_worker.ts";

/** Makes entries durable, one group at a time. */
export type Store = (entries: readonly Entry[]) => Promise<void>;

/** Ways to store a log. */
export const SIDES = {
  /** The store of a member. */
  async ours(folder: string): Promise<Store> {
    const { store } = await RaftLogStore.open(FolderDisk.open(folder), {});
    return (entries) => store.write({ sequence: 1, ballot: undefined, chunks: [], base: undefined, entries });
  },

  /** A table of bun:sqlite in a Worker. */
  async sqlite(folder: string): Promise<Store> {
    const worker = new Worker(workerUrl);
    let done = Promise.withResolvers<void>();
    worker.onmessage = () => done.resolve();
    const ask = (message: unknown): Promise<void> => {
      done = Promise.withResolvers();
      worker.postMessage(message);
      return done.promise;
    };
    mkdirSync(folder);
    await ask(join(folder, "log.db"));
    return ask;
  },

  /** The least: the bytes behind each other, written and synced on the event loop. */
  async floor(folder: string): Promise<Store> {
    mkdirSync(folder);
    const fd = openSync(join(folder, "log"), "a");
    return async (entries) => {
      writeSync(fd, Buffer.concat(entries.map(({ data }) => data)));
      fdatasyncSync(fd);
    };
  },
};

export type SideName = keyof typeof SIDES;
