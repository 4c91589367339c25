import { lstatSync, readFileSync, renameSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { CellError, KeyedMutex, orElse, periodicYield, tolerating } from "../../base/mod.ts";
import { keptFolderName, readBackup, readFrames, readSourceFolder, replayOneFile } from "../../data/backup/mod.ts";
import { ConfinedFolder } from "../../data/capture/mod.ts";
import { duplicateTree, FileTable, namesIn, removeTree, statusOf } from "../../data/changes/mod.ts";
import { KEYS_FOLDER, socketFile } from "../../host/home/mod.ts";
import {
  assertStored,
  fileNameOf,
  type KeyAction,
  keyOfFileName,
  pulledNameOf,
  replaceKeyFile,
  RESTORE_FOLDER,
  RESTORED_FILE,
} from "../../keyed/files/mod.ts";
import { keyText } from "../../keyed/turns/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, currentCall } from "../../rpc/mod.ts";
import type { DataFrame, KeysApi, RestoredKey, StoredKey } from "../../service/agent_api/mod.ts";
import type { DataOptions } from "./data_options.ts";
import { STAGED_KEYS, type Transfers } from "./transfers.ts";

const PAGE_KEYS = 1000;
/** A page ends early after this many characters of keys, so that it fits into a message. */
const PAGE_LENGTH = 1_000_000;

/** A copy of a key's database in a folder of the agent, which disposal removes. */
interface Staged extends AsyncDisposable {
  /** The folder that has only the database. */
  readonly folder: string;
  readonly time: Date;
  readonly bytes: number;
}

/** Lists, pulls, restores and deletes single keys of the data that this node owns, while the service goes on. */
export class KeyTransfers implements KeysApi {
  /** The restores of a service share `RESTORE_FOLDER`. */
  readonly #mutex = new KeyedMutex();

  constructor(private readonly options: DataOptions, private readonly transfers: Transfers) {}

  async *listKeys(service: string): AsyncGenerator<StoredKey[], void, void> {
    using data = new ConfinedFolder(this.transfers.required(service).folder);
    using keys = tolerating(["ENOENT"], () => data.openFolder(KEYS_FOLDER));
    const readLabel = (name: string): string =>
      data.withFile(`${KEYS_FOLDER}/${name}`, (fd) => readFileSync(fd, "utf8"))!;
    const sizeOf = (name: string): number =>
      lstatSync(`${keys!.location}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
    const step = periodicYield();
    const names = new Set(keys === undefined ? [] : namesIn(keys.location));
    let page: StoredKey[] = [];
    let length = 0;
    for (const name of names) {
      await step();
      const key = orElse(() => keyOfFileName(name, readLabel), undefined);
      if (key === undefined) continue;
      const bytes = sizeOf(name) + (names.has(`${name}-wal`) ? sizeOf(`${name}-wal`) : 0);
      page.push({ keyJson: JSON.stringify(key), bytes });
      if ((length += key.length) < PAGE_LENGTH && page.length < PAGE_KEYS) continue;
      yield page;
      page = [];
      length = 0;
    }
    yield page;
  }

  async *pullKey(service: string, keyJson: string, at?: Date): AsyncGenerator<DataFrame, void, void> {
    const key = parseKey(keyJson);
    await using staged = await this.#stage(service, key, at?.getTime() ?? "now", pulledNameOf(key));
    for await (const { changes, mark } of readSourceFolder(staged.folder)) {
      yield { changes, mark: mark && { ...mark, timeMs: staged.time.getTime() } };
    }
  }

  async *restoreKey(service: string, keyJson: string, at?: Date): AsyncGenerator<RestoredKey, void, void> {
    this.transfers.assertMayWrite(service);
    const key = parseKey(keyJson);
    await using staged = await this.#stage(service, key, at?.getTime() ?? Infinity, RESTORED_FILE);
    const replaced = await this.#mutex.run(service, async () => {
      const { folder, metaFolder } = this.transfers.required(service);
      const handed = join(folder, RESTORE_FOLDER);
      await removeTree(handed);
      await moveFolder(staged.folder, handed);
      try {
        await this.#replace(service, key, "restore");
      } catch (error) {
        // After a lost answer the folder may have the only copy of the database from before.
        if (statusOf(join(handed, RESTORED_FILE)) !== undefined) await removeTree(handed);
        else await keepAside(handed, metaFolder);
        throw error;
      }
      return await keepAside(handed, metaFolder);
    });
    yield { node: this.options.cluster.name, time: staged.time, bytes: staged.bytes, replaced };
  }

  async *deleteKey(service: string, keyJson: string): AsyncGenerator<string, void, void> {
    await this.#mutex.run(service, () => this.#replace(service, parseKey(keyJson), "delete"));
    yield this.options.cluster.name;
  }

  /** Copies a key's database from the running service, or from the backup's state for a time. */
  async #stage(service: string, key: string, atMs: number | "now", name: string): Promise<Staged> {
    const { metaFolder, capture, backup } = this.transfers.required(service);
    const path = `${KEYS_FOLDER}/${fileNameOf(key)}`;
    const root = join(metaFolder, STAGED_KEYS, crypto.randomUUID());
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => removeTree(root));
    const replayed = join(root, "replayed");
    const folder = join(root, "key");
    for (const one of [replayed, folder]) await mkdir(one, { recursive: true, mode: 0o700 });
    const repository = atMs === "now" ? undefined : await backup.flushed();
    using reader = atMs === "now" ? capture.reader(new FileTable(), { only: path }) : undefined;
    const frames = () => reader ? readFrames(reader) : readBackup(repository!, atMs as number);
    const { time } = await replayOneFile(frames, path, replayed, currentCall()?.signal);
    const found = statusOf(join(replayed, KEYS_FOLDER))?.isDirectory() ? statusOf(join(replayed, path)) : undefined;
    if (!found?.isFile()) {
      const when = atMs === "now" ? "has no database" : `had no database at ${time.toISOString()}`;
      throw new CellError("NOT_FOUND", `the key ${keyText(key)} ${when}. See cell data ${service} --keys`);
    }
    renameSync(join(replayed, path), join(folder, name));
    const kept = cleanUp.move();
    return { folder, time, bytes: Number(found.size), [Symbol.asyncDispose]: () => kept.disposeAsync() };
  }

  /** Has the worker change the file in a turn of the key. If none runs, the agent keeps one from starting, and does it. */
  async #replace(service: string, key: string, action: KeyAction): Promise<void> {
    const entry = this.transfers.required(service);
    const worker = this.options.local.instances().find((one) => one.service === service && one.state === "up");
    if (worker !== undefined) {
      await using client = createClient(await dialUnix(socketFile(worker.instance)));
      await client.manage("replaceKey", [JSON.stringify(key), action]);
    } else {
      if (action === "delete") assertStored(entry.folder, key);
      await this.transfers.whileStopped(service, () => replaceKeyFile(entry.folder, key, action));
    }
    this.options.log(`${service}: the database of a key was ${action}d`);
  }
}

/** Moves the database from before a restore out of the data folder. Returns its new folder, or null if there was none. */
async function keepAside(handed: string, metaFolder: string): Promise<string | null> {
  const kept = statusOf(handed)?.isDirectory() && namesIn(handed).length > 0
    ? join(metaFolder, keptFolderName())
    : null;
  await (kept === null ? removeTree(handed) : moveFolder(handed, kept));
  return kept;
}

/** The data folder may be on another disk. */
async function moveFolder(from: string, to: string): Promise<void> {
  if (tolerating(["EXDEV"], () => (renameSync(from, to), true))) return;
  await duplicateTree(from, namesIn(from), to, "link");
  await removeTree(from);
}

function parseKey(keyJson: string): string {
  const key: unknown = orElse(() => JSON.parse(keyJson), undefined);
  if (typeof key === "string") return key;
  throw new CellError("INVALID_ARGUMENT", "expected a key as a JSON string");
}
