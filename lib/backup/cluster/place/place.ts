import { randomBytes } from "node:crypto";
import { CellError, compareText, KIB, SECOND } from "../../../base/mod.ts";
import {
  BackupKey,
  FolderStorage,
  isTextList,
  oldVersionsWarning,
  Repository,
  type Storage,
  storageAt,
  type StoredObject,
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
  /** The secrets of the writer's keys that `keys` have replaced, the latest first. */
  readonly earlierSecrets?: readonly string[];
  /** Set for a folder at which a disk is mounted. After a boot without that disk, the backup must not begin anew beneath it. */
  readonly isMountPoint?: boolean | undefined;
}

/** The period in which one machine writes the place. Each restore begins one. */
export interface Generation {
  readonly name: string;
  readonly number: number;
  readonly keyId: string;
}

/** The secrets of one folder of a place: the present one, and then the earlier ones. */
export function secretsOfFolder({ keys, earlierSecrets = [] }: PlaceAccess, folder: string): [string, string[]] {
  return [secretOfFolder(keys, folder), earlierSecrets.map((secret) => secretOfFolder({ secret }, folder))];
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

  private constructor(
    readonly access: PlaceAccess,
    key: BackupKey,
    private generation: string | undefined,
    private readonly folder: string = CLUSTER,
  ) {
    this.#storage = access.isMountPoint
      ? new FolderStorage(access.place, true)
      : storageAt(access.place, access.variables, "place");
    this.cluster = new Repository(access.place, this.storageOf(folder), key, "place");
  }

  /** Makes no request. Without the name of a `generation`, the place can only be read. Throws for missing credentials. */
  static async open(access: PlaceAccess, generation?: string): Promise<Place> {
    return new Place(access, await BackupKey.derive(...secretsOfFolder(access, CLUSTER)), generation);
  }

  /** Opens a place for reading, with the earlier keys that it has stored for this key. */
  static async openWithEarlierKeys(access: PlaceAccess): Promise<Place> {
    const place = await Place.open(access);
    const own = (await place.generations()).findLast(({ keyId }) => keyId === place.cluster.key.id);
    if (own === undefined || !(await place.cluster.storage.get(own.name))?.length) return place;
    const { earlierSecrets } = await place.cluster.readNote(own.name);
    // A damaged note costs only the data that has no state under this key.
    return isTextList(earlierSecrets) ? await Place.open({ ...access, earlierSecrets }) : place;
  }

  /** The same place with the deputy's states and pieces in place of the writer's. It removes no data. */
  ofDeputy(): Place {
    return new Place(this.access, this.cluster.key, this.generation, `${CLUSTER}/deputy`);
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

  /** The key of one folder of the place. */
  keyOf(folder: string): Promise<BackupKey> {
    return BackupKey.derive(...secretsOfFolder(this.access, folder));
  }

  /** Lists the generations of all keys, oldest first. */
  async generations(): Promise<(Generation & StoredObject)[]> {
    const all = (await Array.fromAsync(this.storageOf(CLUSTER).list("generations"))).flatMap((object) => {
      const generation = parseGeneration(object.name);
      return generation === undefined ? [] : [{ ...object, ...generation }];
    });
    return all.sort((one, other) => one.number - other.number || compareText(one.name, other.name));
  }

  /** The newest generation, under any key; undefined if the place has no backup. */
  async newestGeneration(): Promise<Generation | undefined> {
    return (await this.generations()).at(-1);
  }

  /** Whether a state's pieces are sealed for another key than this place was opened with. */
  async hasOtherKey({ generation }: ListedState): Promise<boolean> {
    const found = (await this.generations()).findLast(({ number }) => number === generation);
    return found !== undefined && found.keyId !== this.cluster.key.id;
  }

  /** Returns a name for the generation after the newest. The first `assertOwn` under that name begins it. */
  async nextGeneration(): Promise<string> {
    const number = ((await this.newestGeneration())?.number ?? 0) + 1;
    return `generations/${number}-${this.cluster.key.id}-${crypto.randomUUID().slice(0, 8)}`;
  }

  /** Takes the place from any other machine, and returns the name of the new generation. */
  async beginGeneration(): Promise<string> {
    this.generation = await this.nextGeneration();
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
    if (newest === undefined || (newest.number < own.number && this.cluster.key.withId(newest.keyId))) {
      await this.#mark(own.name);
      if (newest === undefined || newest.keyId === own.keyId) this.emptiedAtMs = startedMs;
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
    // The object is authenticated, so only a writer or its deputy has made it.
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
    if (this.folder !== CLUSTER) return;
    const folder = dataFolder(service);
    const key = await this.keyOf(folder);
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

  /** The earlier keys lie in the generation's own object, so that a change of the key is one write. */
  #mark(generation: string): Promise<void> {
    const { place, earlierSecrets } = this.access;
    const unguarded = new PrefixedStorage(this.#storage, CLUSTER, async () => {});
    return earlierSecrets === undefined
      ? unguarded.put(generation, new Uint8Array())
      : new Repository(place, unguarded, this.cluster.key).writeNote(generation, { earlierSecrets });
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
    : "the place now has the backup of another cluster, or another key. Name another place with cell backup --to";
  return new CellError("FAILED_PRECONDITION", why);
}
