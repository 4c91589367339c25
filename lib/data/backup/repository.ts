import { CellError, compareText, MalformedError, orElse } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import { BackupKey, KEY_LENGTH_MIN } from "./backup_key.ts";
import { FolderStorage } from "./folder_storage.ts";
import { type LackingFiles, parseLackingFiles } from "./lacking_files.ts";
import { S3Storage } from "./s3_storage.ts";
import { parseBasis, type SnapshotBasis } from "./snapshot_basis.ts";
import type { Storage } from "./storage.ts";
import { authorMark, otherKeyError } from "./key_change.ts";
import { REMEDIES, type SettingsSource, type Variables } from "./variables.ts";

const NOTE_VERSION = 1;
const CHUNK_NAME = /^chunks\/\d+\/[0-9a-f]{32}$/;
const GENERATION_NAME = /^generations\/((\d+)-(\d+)-(\d{1,15})-([0-9a-f]{32})-([0-9a-f]{8})-[0-9a-f]{8})$/;

/**
 * Identifies the writer of a backup: the id of the service's data set, and the epoch (ownership term) of the node that
 * writes.
 */
export interface Author {
  readonly dataId: string;
  readonly epoch: number;
}

/** A backup generation (a snapshot and its later batches), as the storage lists it. */
export interface Generation {
  readonly id: string;
  readonly number: number;
  readonly epoch: number;
  /** The time of the generation's snapshot. */
  readonly timeMs: number;
  readonly dataHash: string;
  readonly keyId: string;
}

/** The full copy of a data folder with which a generation of its backup begins. */
export interface Snapshot {
  /** The names of the objects that hold the snapshot's changes, in order. */
  readonly chunks: readonly string[];
  readonly checksum: string;
  /** Undefined in a snapshot of cfcee229. */
  readonly lacking?: LackingFiles | undefined;
  /** Undefined in a snapshot of Cell 0.3.0 or earlier. */
  readonly basis?: SnapshotBasis | undefined;
}

/** The encrypted objects of one backup. */
export class Repository {
  /** The id of the key of the newest generation that was listed or written. It differs from `key.id` if `key` is wrong. */
  newestKeyId: string | undefined;

  constructor(
    readonly place: string,
    readonly storage: Storage,
    readonly key: BackupKey,
    readonly source: SettingsSource = "service",
  ) {}

  /**
   * Opens a backup without making any request. Throws FAILED_PRECONDITION if the key or the credentials are missing.
   */
  static async open(place: string, variables: Variables, source: SettingsSource = "service"): Promise<Repository> {
    const secret = variables[BACKUP_KEY_SECRET] ?? "";
    if (secret.trim().length < KEY_LENGTH_MIN) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `it needs a key of at least ${KEY_LENGTH_MIN} characters. Set ${BACKUP_KEY_SECRET} ${REMEDIES[source].set}`,
      );
    }
    return new Repository(place, storageAt(place, variables, source), await BackupKey.derive(secret), source);
  }

  async write(name: string, content: Uint8Array): Promise<void> {
    await this.storage.put(name, await this.key.seal(name, content));
  }

  /** Reads and decrypts an object. Throws DATA_LOSS if it is missing or damaged. */
  async read(name: string): Promise<Uint8Array> {
    const sealed = await this.storage.get(name);
    const content = sealed && await this.key.open(name, sealed);
    if (content === undefined) {
      throw new CellError("DATA_LOSS", `the backup's object ${name} is ${sealed ? "damaged" : "missing"}`);
    }
    return content;
  }

  /** Stores a note: an object of JSON that describes the backup, and without which its states still restore. */
  writeNote(name: string, fields: Readonly<Record<string, unknown>>): Promise<void> {
    return this.write(name, Buffer.from(JSON.stringify({ version: NOTE_VERSION, ...fields })));
  }

  /** Returns the fields of a note, or none if it is missing, damaged or of a later version. */
  async readNote(name: string): Promise<Record<string, unknown>> {
    const fields = await this.#readJson(name).catch(ignoreDamage);
    return fields?.["version"] === NOTE_VERSION ? fields : {};
  }

  /** Throws unless `author` may continue this backup, and the storage accepts an object and returns it. */
  async probe(author: Author): Promise<void> {
    // Pruning deletes the object later. A storage with a retention period may refuse that now.
    const name = `probes/${(await this.newestFor(author))?.number ?? 0}-${Date.now()}`;
    await this.write(name, new Uint8Array());
    await this.read(name);
  }

  /** Lists the generations, oldest first. Throws FAILED_PRECONDITION if the newest was written with another key. */
  async generations(): Promise<Generation[]> {
    const all = await this.generationsOfAnyKey();
    if (all.length > 0) this.assertOpens(all.at(-1)!, all);
    return all;
  }

  /** Lists the generations, oldest first. */
  async generationsOfAnyKey(): Promise<Generation[]> {
    const all: Generation[] = [];
    for await (const { name } of this.storage.list("generations")) {
      const [, id, number, epoch, time, dataHash = "", keyId = ""] = GENERATION_NAME.exec(name) ?? [];
      if (id === undefined) continue;
      all.push({ id, number: Number(number), epoch: Number(epoch), timeMs: Number(time), dataHash, keyId });
    }
    all.sort((one, other) => one.number - other.number || one.epoch - other.epoch || compareText(one.id, other.id));
    this.newestKeyId = all.at(-1)?.keyId;
    return all;
  }

  /** Throws FAILED_PRECONDITION unless the key opens `generation`, which is one of `all`. */
  assertOpens(generation: Generation, all: readonly Generation[]): void {
    if (this.key.withId(generation.keyId) === undefined) throw otherKeyError(this.key, generation, all, this.source);
  }

  /** Publishes a snapshot whose chunks are stored, and returns the id of its generation. */
  async addGeneration(number: number, { dataId, epoch }: Author, timeMs: number, snapshot: Snapshot): Promise<string> {
    const id = [number, epoch, timeMs, this.key.hash(dataId), this.key.id, crypto.randomUUID().slice(0, 8)].join("-");
    if (this.source === "service") await this.write(authorMark(this.key.hash(dataId), dataId), new Uint8Array());
    await this.write(`generations/${id}`, Buffer.from(JSON.stringify(snapshot)));
    this.newestKeyId = this.key.id;
    return id;
  }

  /** Reads a generation's snapshot. Throws DATA_LOSS if it is missing or damaged. */
  async snapshot({ id }: Generation): Promise<Snapshot> {
    const { chunks, checksum, lacking, basis } = await this.#readJson(`generations/${id}`);
    const hasChunks = isTextList(chunks) && chunks.every((name) => CHUNK_NAME.test(name));
    if (hasChunks && typeof checksum === "string") {
      return { chunks, checksum, lacking: parseLackingFiles(lacking), basis: parseBasis(basis) };
    }
    throw new CellError("DATA_LOSS", `the backup's object generations/${id} is damaged`);
  }

  /** Returns the newest generation. Throws FAILED_PRECONDITION unless `author` may write the next generation. */
  async newestFor(author: Author): Promise<Generation | undefined> {
    const generations = await this.generationsOfAnyKey();
    const newest = generations.at(-1);
    if (newest === undefined || await this.#changesKey(newest, author)) return newest;
    this.assertOpens(newest, generations);
    if (this.continues(newest, author)) return newest;
    // In the cluster's place, a service's folder belongs to its latest owner, also after a new deploy or a takeover. The
    // first epoch of new data is the time of day.
    if (this.source === "place" && author.epoch > newest.epoch) return newest;
    if (await this.storage.get(this.#adoption(newest, author))) return newest;
    if (this.source === "place") throw new CellError("FAILED_PRECONDITION", "a later owner of the data writes it now");
    const isOwn = ({ dataHash }: Generation): boolean => dataHash === this.key.hash(author.dataId);
    const whose = isOwn(newest) ? "a later owner of this data" : "other data";
    // Do not suggest a restore if another service has adopted this backup, since it would bring that service's data.
    const advice = !isOwn(newest) && generations.some(isOwn)
      ? "Another service has adopted it. Name"
      : "cell data restore replaces the present data with it. To keep both, name";
    throw new CellError(
      "FAILED_PRECONDITION",
      `the place has the backup of ${whose}, which is left as it is. ${advice} another place in cell.toml`,
    );
  }

  /**
   * Allows `author` to append to a backup that was written for another data id or by a later owner, as a restore
   * requires. Returns false if the backup is empty or `author` may already append to it.
   */
  async adopt(author: Author): Promise<boolean> {
    const newest = (await this.generations()).at(-1);
    if (newest === undefined || this.continues(newest, author)) return false;
    await this.write(this.#adoption(newest, author), new Uint8Array());
    return true;
  }

  /**
   * Whether `author` may append to the backup after this generation: the generation has the same data id, and its epoch
   * is not later than the author's.
   */
  continues({ dataHash, epoch, keyId }: Generation, author: Author): boolean {
    return dataHash === this.key.withId(keyId)?.hash(author.dataId) && epoch <= author.epoch;
  }

  /** Whether `author` has written `newest` under another key. */
  async #changesKey(newest: Generation, author: Author): Promise<boolean> {
    if (newest.keyId === this.key.id || newest.epoch > author.epoch) return false;
    return await this.storage.has(authorMark(newest.dataHash, author.dataId));
  }

  async #readJson(name: string): Promise<Record<string, unknown>> {
    const text = new TextDecoder().decode(await this.read(name));
    return Object(orElse(() => JSON.parse(text), null));
  }

  #adoption({ id, dataHash }: Generation, { dataId }: Author): string {
    return `adoptions/${dataHash}/${this.key.hash(`${id} ${dataId}`)}`;
  }
}

/** The storage of a backup's place. Throws FAILED_PRECONDITION if the credentials are missing. */
export function storageAt(place: string, variables: Variables, source: SettingsSource): Storage {
  return place.startsWith("s3://") ? new S3Storage(place, variables, source) : new FolderStorage(place);
}

/** The folder with the segments of a generation. */
export function segmentFolder(id: string): string {
  return `segments/${id.replace("-", "/")}`;
}

/** Whether stored JSON is a list of strings. */
export function isTextList(json: unknown): json is string[] {
  return Array.isArray(json) && json.every((item) => typeof item === "string");
}

/** A `catch` handler that ignores a damaged, malformed or missing object, and rethrows other errors. */
export function ignoreDamage(error: unknown): undefined {
  if (error instanceof MalformedError) return;
  if (!(error instanceof CellError) || error.code !== "DATA_LOSS") throw error;
}
