import { CellError, GIB, KIB, MIB, toCellError } from "../../base/mod.ts";
import { countGarbage } from "../changes/mod.ts";
import { segmentsBefore } from "./bridge.ts";
import { mapAhead } from "./map_ahead.ts";
import { lostSuccessorMs } from "./read_backup.ts";
import { type Generation, ignoreDamage, type Repository } from "./repository.ts";
import { listRuns, missingSegment } from "./segment_listing.ts";
import { VerifiedObjects } from "./verified_objects.ts";

/** A request counts like a download of this size. */
const REQUEST_BYTES = 64 * KIB;
/** The downloads that are worth a new record, and those that a crash may cause to be repeated. */
const UNSAVED_BYTES_MIN = MIB;
const UNSAVED_BYTES_MAX = GIB;

/** The objects that an owner has appended to the generation `id`. A listing cannot show that the last ones are lost. */
export interface Appended {
  readonly id: string;
  readonly names: readonly string[];
}

/** The side results of a verification that has found the newest generation intact. */
export interface Verdict {
  /** The names of its objects. */
  names: readonly string[];
  /** The damage of an earlier generation. */
  earlierDamage?: string;
  /** Why the record was not stored. That is no failure, because a full destination still has to be pruned. */
  saveError?: string;
}

/**
 * Checks that every object of the newest of `generations` exists, and was once downloaded and authenticated. Downloads
 * the objects that are new since the last verification, and the `suspects`. Throws DATA_LOSS if the newest generation is
 * damaged.
 */
export async function verifyBackup(
  repository: Repository,
  generations: readonly Generation[],
  appended: Appended | undefined,
  suspects: readonly string[],
  signal: AbortSignal,
): Promise<Verdict> {
  if (await lostSuccessorMs(repository, generations, generations.at(-1)!) !== undefined) {
    throw new CellError("DATA_LOSS", "the backup's newest snapshot is missing");
  }
  const record = await VerifiedObjects.load(repository, generations);
  for (const name of suspects) record.names.delete(name);
  const chunks = new Set(await Array.fromAsync(repository.storage.list("chunks"), ({ name }) => name));
  return await new Verification(repository, record, chunks, appended, signal).run(generations);
}

class Verification {
  readonly #verdict: Verdict = { names: [] };
  #unsavedBytes = 0;

  constructor(
    private readonly repository: Repository,
    private readonly record: VerifiedObjects,
    private readonly listedChunks: ReadonlySet<string>,
    private readonly appended: Appended | undefined,
    private readonly signal: AbortSignal,
  ) {}

  async run(generations: readonly Generation[]): Promise<Verdict> {
    const { record } = this;
    const newest = generations.at(-1)!;
    const isNew = record.from !== newest || record.names.size === 0;
    try {
      const names = this.#verdict.names = await this.#objectsOf(newest);
      await this.#verifyNew(names);
      for (const earlier of generations.slice(generations.indexOf(record.from), -1)) await this.#verifyEarlier(earlier);
      record.from = newest;
      record.names = new Set(names);
    } catch (error) {
      if (this.#unsavedBytes > 0 || toCellError(error).code === "DATA_LOSS") await this.#save();
      throw error;
    }
    if (isNew || this.#unsavedBytes >= UNSAVED_BYTES_MIN) await this.#save();
    return this.#verdict;
  }

  /** Returns the names of a generation's objects. Throws DATA_LOSS if the listings lack one. */
  async #objectsOf(generation: Generation): Promise<string[]> {
    const { chunks } = await this.repository.snapshot(generation);
    const runs = await listRuns(this.repository, generation);
    const broken = runs.find(({ intact, segments }) => intact.length < segments.length);
    if (broken !== undefined) throw missingSegment(broken);
    const listed = new Set(runs.flatMap(({ segments, notes }) => [...segments, ...notes]).map(({ name }) => name));
    const bases = await Array.fromAsync(mapAhead(runs, (run) => segmentsBefore(this.repository, run)));
    const expected = [...chunks, ...bases.flat(), ...generation.id === this.appended?.id ? this.appended.names : []];
    const missing = expected.find((name) => !listed.has(name) && !this.listedChunks.has(name));
    if (missing !== undefined) throw new CellError("DATA_LOSS", `the backup's object ${missing} is missing`);
    return [...new Set(chunks), ...listed];
  }

  async #verifyEarlier(generation: Generation): Promise<void> {
    try {
      await this.#verifyNew(await this.#objectsOf(generation));
    } catch (error) {
      ignoreDamage(error);
      this.#verdict.earlierDamage = toCellError(error).message;
    }
  }

  async #verifyNew(names: readonly string[]): Promise<void> {
    const unverified = names.filter((name) => !this.record.names.has(name));
    for await (const bytes of mapAhead(unverified, (name) => this.#download(name))) {
      this.#unsavedBytes += REQUEST_BYTES + bytes;
      if (this.#unsavedBytes >= UNSAVED_BYTES_MAX) await this.#save();
    }
  }

  /** Returns the object's size. */
  async #download(name: string): Promise<number> {
    this.signal.throwIfAborted();
    const content = await this.repository.read(name);
    countGarbage(content);
    this.record.names.add(name);
    return content.length;
  }

  async #save(): Promise<void> {
    this.#unsavedBytes = 0;
    await this.record.save().catch((error: unknown) => this.#verdict.saveError = toCellError(error).message);
  }
}
