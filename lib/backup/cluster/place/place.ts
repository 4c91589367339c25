import { randomBytes } from "node:crypto";
import { CellError, compareText, KIB, SECOND } from "../../../base/mod.ts";
import {
  BackupKey,
  FolderStorage,
  oldVersionsWarning,
  Repository,
  type Storage,
  storageAt,
  type Variables,
} from "../../../data/backup/mod.ts";
import type { WriterKeys } from "../../../service/agent_api/mod.ts";
import { secretOfFolder } from "./keys.ts";
import { PrefixedStorage } from "./prefixed_storage.ts";
import { type ListedState, listedStates, type State, STATE_FORMAT } from "./state.ts";

const CLUSTER = "cluster";
const GENERATION_NAME = /^generations\/(\d{1,9})-([0-9a-f]{8})-[0-9a-f]{8}$/;
/** The folders of a backup of data, as `lib/data/backup` lists them. The generations tell its key, so they go last. */
const DATA_PARTS = [
  "chunks",
  "segments",
  "tables",
  "verified",
  "clock",
  "probes",
  "secrets",
  "adoptions",
  "generations",
];
/** In each of those folders, a name begins with a number or a hash. */
const DATA_OBJECT_NAME = /^[a-z]+\/[0-9a-f]+[-/]/;
/** The same below the folders of `uncopied_folders.ts`. */
const NODE_OBJECT_NAME = /^nodes\/[^/]+\/(?:hosts\/[0-9a-f]+\/)?[a-z]+\/[0-9a-f]+[-/]/;
/** How long a check of the generation counts for further writes. S3 bills each check. */
const CHECKED_MS = 5 * SECOND;
/** A full disk still takes an empty file. */
const PROBE_BYTES = 256 * KIB;

/** The address of a place, and the keys that write it. */
export interface PlaceAccess {
  readonly place: string;
  /** The S3 settings. */
  readonly variables: Variables;
  readonly keys: WriterKeys;
  /** Set for a folder at which a disk is mounted. After a boot without that disk, the backup must not begin anew beneath it. */
  readonly isMountPoint?: boolean;
}

/** The period in which one machine writes the place. Each restore begins one. */
export interface Generation {
  readonly name: string;
  readonly number: number;
  readonly keyId: string;
}

/** The folder of the place with the backup of a service's data. */
export function dataFolder(service: string): string {
  return `data/${service}`;
}

/** The bucket or folder of a cluster's backup. It refuses all changes unless its generation is the newest. */
export class Place {
  /** The states and their pieces. */
  readonly cluster: Repository;
  /** When `assertOwn` last missed its generation, on the monotonic clock. */
  emptiedAtMs: number = -Infinity;
  readonly #storage: Storage;
  #checkedAtMs = -Infinity;

  private constructor(readonly access: PlaceAccess, key: BackupKey, private generation: string | undefined) {
    this.#storage = access.isMountPoint
      ? new FolderStorage(access.place, true)
      : storageAt(access.place, access.variables, "place");
    this.cluster = new Repository(access.place, this.storageOf(CLUSTER), key, "place");
  }

  /** Makes no request. Without the name of a `generation`, the place can only be read. Throws for missing credentials. */
  static async open(access: PlaceAccess, generation?: string): Promise<Place> {
    return new Place(access, await BackupKey.derive(secretOfFolder(access.keys, CLUSTER)), generation);
  }

  /** `access`, with what the requests so far have found out about the place. */
  get knownAccess(): PlaceAccess {
    const isMountPoint = this.#storage instanceof FolderStorage && this.#storage.wasMountPoint;
    return { ...this.access, ...isMountPoint && { isMountPoint } };
  }

  /** One folder of the place. */
  storageOf(folder: string): Storage {
    return new PrefixedStorage(this.#storage, folder, async () => {
      if (performance.now() - this.#checkedAtMs >= CHECKED_MS) await this.assertOwn();
    });
  }

  /** The newest generation, under any key; undefined if the place has no backup. */
  async newestGeneration(): Promise<Generation | undefined> {
    const all = (await this.#names("generations")).flatMap((name) => parseGeneration(name) ?? []);
    return all.sort((one, other) => one.number - other.number || compareText(one.name, other.name)).at(-1);
  }

  /** Takes the place from any other machine, and returns the name of the new generation. */
  async beginGeneration(): Promise<string> {
    const number = ((await this.newestGeneration())?.number ?? 0) + 1;
    this.generation = `generations/${number}-${this.cluster.key.id}-${crypto.randomUUID().slice(0, 8)}`;
    await this.#mark(this.generation);
    return this.generation;
  }

  /**
   * Throws FAILED_PRECONDITION if another machine has taken the place. If the place was emptied or has gone back in time,
   * it marks the generation again.
   */
  async assertOwn(): Promise<Generation> {
    const own = parseGeneration(this.generation ?? "");
    if (own === undefined) throw new CellError("FAILED_PRECONDITION", "the place is open only for reading");
    this.#checkedAtMs = -Infinity;
    const startedMs = performance.now();
    const newest = await this.newestGeneration();
    if (newest === undefined || (newest.number < own.number && newest.keyId === own.keyId)) {
      await this.#mark(own.name);
      this.emptiedAtMs = startedMs;
    } else if (newest.name !== own.name) throw takenError(newest.keyId === own.keyId);
    this.#checkedAtMs = startedMs;
    return own;
  }

  /** Throws unless the storage accepts an object and returns it. It needs no generation. */
  async probe(): Promise<void> {
    const name = `${CLUSTER}/probe`;
    await this.#storage.put(name, randomBytes(PROBE_BYTES));
    if (await this.#storage.get(name) === undefined) throw new CellError("DATA_LOSS", "the place loses new objects");
  }

  /** See `oldVersionsWarning`. */
  bucketWarning(): Promise<string | null> {
    return oldVersionsWarning(this.#storage);
  }

  /** Lists the states, oldest first. */
  async states(): Promise<ListedState[]> {
    return listedStates(await this.#names("states"));
  }

  /** Lists the names of all pieces. */
  pieces(): Promise<string[]> {
    return this.#names("pieces");
  }

  /** Throws DATA_LOSS, and FAILED_PRECONDITION for a later format. */
  async readState({ name }: ListedState): Promise<State> {
    // The object is authenticated, so only a writer has made it.
    const state: State = JSON.parse(new TextDecoder().decode(await this.cluster.read(name)));
    if (state.format === STATE_FORMAT) return state;
    const message = `the backup has format ${state.format}, and this cell reads ${STATE_FORMAT}. Use a newer one`;
    throw new CellError("FAILED_PRECONDITION", message);
  }

  /**
   * Deletes this cluster's backup of a service's data. Another backup may have its place in that folder or below it,
   * such as the service's own `backup`, and stays.
   */
  async removeData(service: string): Promise<void> {
    const folder = dataFolder(service);
    const key = await BackupKey.derive(secretOfFolder(this.access.keys, folder));
    const storage = this.storageOf(folder);
    if (await hasOtherKey(new Repository(this.access.place, storage, key, "place"))) return;
    for (const { name } of await Array.fromAsync(storage.list("nodes"))) {
      if (NODE_OBJECT_NAME.test(name)) await storage.remove(name);
    }
    for (const part of DATA_PARTS) {
      for (const { name } of await Array.fromAsync(storage.list(part))) {
        if (DATA_OBJECT_NAME.test(name)) await storage.remove(name);
      }
    }
  }

  #mark(generation: string): Promise<void> {
    return this.#storage.put(`${CLUSTER}/${generation}`, new Uint8Array());
  }

  #names(folder: string): Promise<string[]> {
    return Array.fromAsync(this.cluster.storage.list(folder), ({ name }) => name);
  }
}

function parseGeneration(name: string): Generation | undefined {
  const [, number, keyId] = GENERATION_NAME.exec(name) ?? [];
  return keyId === undefined ? undefined : { name, number: Number(number), keyId };
}

async function hasOtherKey(repository: Repository): Promise<boolean> {
  try {
    await repository.generations();
    return false;
  } catch (error) {
    if (repository.newestKeyId === undefined) throw error;
    return true;
  }
}

function takenError(isRestored: boolean): CellError {
  const why = isRestored
    ? "this node was restored on another machine, which writes the backup now. Switch one of the two off"
    : "the place now has the backup of another cluster. Name another place with cell backup --to";
  return new CellError("FAILED_PRECONDITION", why);
}
