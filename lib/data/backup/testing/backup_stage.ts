import { afterEach, expect } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, MIB, SECOND } from "../../../base/mod.ts";
import { eachAtTime, eachInFolder, eachOnSteadyClock } from "../../../base/testing/mod.ts";
import { openCapture } from "../../capture/mod.ts";
import type { FileTable } from "../../changes/mod.ts";
import { BackupKey } from "../backup_key.ts";
import { Backup, readBackup, replayFrames, Repository } from "../mod.ts";
import { MemoryStorage } from "./memory_storage.ts";

const KEY = await BackupKey.derive("the key of these tests");

/** Fails like a storage that does not answer. */
export const away = (): Promise<never> => Promise.reject(new Error("away"));

/** Gives each test of a file an empty backup in memory, a folder for its owners, and clocks that only the test moves. */
export function eachWithBackup() {
  const wall = eachAtTime(Date.UTC(2026, 0));
  const steady = eachOnSteadyClock();
  let root: string, storage: MemoryStorage, repository: Repository, opened: DisposableStack;
  afterEach(() => opened.dispose());
  eachInFolder((folder) => {
    root = folder;
    storage = new MemoryStorage();
    opened = new DisposableStack();
    repository = new Repository("memory", storage, KEY);
  });

  function pass(ms: number): void {
    wall.nowMs += ms;
    steady.nowMs += ms;
  }

  function owner({ node = "ann", dataId = "shop", epoch = 1, key = KEY, isInCluster = false } = {}) {
    const folder = join(root, node);
    mkdirSync(folder, { recursive: true });
    const capture = opened.use(openCapture(folder, { exclude: () => [], onChange: () => {} }));
    const unprotected: string[] = [];
    const source = {
      dataId,
      epoch,
      capture: {
        rest: undefined,
        reader: (table: FileTable) =>
          Object.defineProperty(capture.reader(table), "lacking", {
            get: () => unprotected.map((path) => ({ path, reason: "it is open" })),
            set: () => {},
          }),
      },
      ended: new AbortController().signal,
      keepMs: () => 3 * DAY,
      mayPrune: () => true,
      secrets: () => Promise.resolve(new Map<string, string>()),
    };
    const backup = opened.use(
      new Backup(new Repository("memory", storage, key, isInCluster ? "place" : "service"), source),
    );
    const write = async (word: string | Buffer, then: "flush" | "tick" = "flush"): Promise<number> => {
      pass(SECOND);
      writeFileSync(join(folder, "word"), word);
      await backup[then]();
      return wall.nowMs;
    };
    const live = async (ms: number): Promise<void> => {
      for (const step of [ms, SECOND, SECOND]) await (pass(step), backup.tick());
    };
    return { folder, source, backup, write, live, unprotected };
  }

  async function restored(atMs?: number, name = "word"): Promise<string> {
    const folder = mkdtempSync(join(root, "restored-"));
    await replayFrames(readBackup(repository, atMs), folder);
    return readFileSync(join(folder, name), "latin1");
  }

  /** Returns an owner whose backup has a snapshot, and then so many changes that a resume point follows them. */
  async function ownerOfMuch() {
    const first = owner();
    await first.write("one");
    writeFileSync(join(first.folder, "large"), randomBytes(5 * MIB));
    await first.write("two");
    return first;
  }

  function refuseSnapshots(): void {
    storage.beforePut = (name) => /^(chunks|generations)/.test(name) && away();
  }

  async function expectRestores(folder: string, atMs?: number): Promise<void> {
    const target = mkdtempSync(join(root, "restored-"));
    await replayFrames(readBackup(repository, atMs), target);
    const hashes = (top: string) =>
      readdirSync(top).sort().map((name) => [name, Bun.hash(readFileSync(join(top, name)))]);
    expect(hashes(target)).toEqual(hashes(folder));
  }

  return {
    get root() {
      return root;
    },
    get storage() {
      return storage;
    },
    get repository() {
      return repository;
    },
    wall,
    pass,
    owner,
    restored,
    ownerOfMuch,
    refuseSnapshots,
    expectRestores,
  };
}
