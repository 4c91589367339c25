import { renameSync, rmSync } from "node:fs";
import { CellError, DeadlineTimer, MINUTE, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import { isNewer, type Item, type MutableItem, type PublishedEntry, targetOf } from "../core/mod.ts";
import { CRYPTOGRAPHY, type MultihomedDht } from "../network/mod.ts";

/** The maximum number of items and announcements that one node republishes. That many cost three lookups a second. */
export const REPUBLISHED_MAX = 10_000;
/** A tombstone is kept until the last copy of its value has expired. */
export const TOMBSTONE_MS = 120 * MINUTE;
/** A save that has failed is tried again after this time. */
const SAVE_AGAIN_MS = 1 * SECOND;
const FORMAT = 1;

/** A value or announcement that this node republishes. */
export interface Publication {
  /** The entries to republish. For a value, its root item comes first. */
  readonly kept: readonly PublishedEntry[];
  /** When the publication expires, by the wall clock. @default never */
  readonly untilMs?: number | undefined;
  /**
   * The item that replaces the value when it expires. It is signed in advance, since the author's key is not stored.
   */
  readonly tombstone?: MutableItem | undefined;
}

/** This node's publications, by name. Persists them across restarts, and removes each when it expires. */
export class RepublishList {
  readonly #all = new Map<string, Publication>();
  readonly #timer = new DeadlineTimer(Date.now, () => this.#expire());
  readonly #saves = new Notifier();
  #saving: ReturnType<typeof setTimeout> | undefined;
  /** The error of the last failed save, and the timer of the retry. */
  #unsaved: { readonly error: CellError; readonly again: ReturnType<typeof setTimeout> } | undefined;
  /**
   * How long the last save of the file took. The list collects changes for that long before it saves again, so it
   * spends at most half of its time saving.
   */
  #saveMs = 0;

  /** Without a `path`, nothing is saved. Publications loaded from the file are due for republishing at once. */
  constructor(
    private readonly network: MultihomedDht,
    private readonly path: string | undefined,
    private readonly log: (line: string) => void,
  ) {
    if (path !== undefined) this.#load(path);
  }

  get size(): number {
    return this.#all.size;
  }

  /** Republishes the saved publications and removes expired ones. Call it once the node has joined the network. */
  resume(): void {
    this.#expire();
    this.network.republish();
  }

  /** Merges the file of an instance that has exited, and deletes it unless this instance's own file cannot be saved. */
  adopt(path: string): void {
    this.#load(path);
    if (this.#save()) rmSync(path, { force: true });
  }

  /**
   * Resolves when all changes so far are saved. Throws if saving fails; the changes stay in effect and the save is
   * retried.
   */
  async saved(): Promise<void> {
    if (this.#saving !== undefined) await this.#saves.after(this.#saves.count);
    if (this.#unsaved !== undefined) throw this.#unsaved.error;
  }

  /** Returns the root item (the value itself, or its chunk index) of the publication `name`. */
  rootOf(name: string): Item | undefined {
    return rootIn(this.#all.get(name));
  }

  /**
   * Throws RESOURCE_EXHAUSTED if replacing the publication `name` with `count` items would exceed `REPUBLISHED_MAX`.
   */
  assertHeadroom(name: string, count: number): void {
    let total = count;
    for (const [other, { kept }] of this.#all) total += other === name ? 0 : kept.length;
    if (total <= REPUBLISHED_MAX) return;
    const advice = "Remove some with cell dht rm, or give them a --ttl.";
    throw new CellError("RESOURCE_EXHAUSTED", `this node republishes at most ${REPUBLISHED_MAX} items. ${advice}`);
  }

  /** Adds or replaces a publication. `copies` is the number of copies just written. */
  set(name: string, publication: Publication, copies: number): void {
    this.#all.set(name, publication);
    this.network.keep(name, publication.kept, copies);
    if (publication.untilMs !== undefined) this.#timer.setFor(publication.untilMs);
    this.#saveSoon();
  }

  /** Removes a publication. Returns whether it existed. */
  delete(name: string): boolean {
    this.network.drop(name);
    this.#saveSoon();
    return this.#all.delete(name);
  }

  close(): void {
    this.#timer.stop();
    if (this.#saving !== undefined || this.#unsaved !== undefined) this.#save();
    clearTimeout(this.#unsaved?.again);
  }

  #expire(): void {
    for (const [name, { untilMs, tombstone }] of [...this.#all]) {
      if (untilMs === undefined) continue;
      if (untilMs > Date.now()) this.#timer.setFor(untilMs);
      else if (tombstone === undefined) this.delete(name);
      else {this.#putTombstone(name, tombstone).catch((error) =>
          this.log(`warn: ending a value: ${toCellError(error).message}`)
        );}
    }
  }

  /** Replaces an expired value with its tombstone, unless another node with the same key has written a newer value. */
  async #putTombstone(name: string, tombstone: MutableItem): Promise<void> {
    const publication = { kept: [{ item: tombstone }], untilMs: Date.now() + TOMBSTONE_MS };
    this.delete(name);
    const target = targetOf(tombstone, CRYPTOGRAPHY);
    const { item, put } = await this.network.search({ target, salt: tombstone.salt, purpose: "write" });
    if (item?.key !== undefined && item.seq >= tombstone.seq) return;
    const { copies } = await put(tombstone);
    if (!this.#all.has(name)) this.set(name, publication, copies);
  }

  #saveSoon(): void {
    if (this.path !== undefined) this.#saving ??= setTimeout(() => this.#save(), this.#saveMs);
  }

  /** Writes the file. Returns whether that succeeded. */
  #save(): boolean {
    const startMs = performance.now();
    clearTimeout(this.#saving);
    clearTimeout(this.#unsaved?.again);
    this.#saving = undefined;
    const withSeq = (key: string, value: unknown): unknown => key === "seq" ? String(value) : value;
    try {
      writeJson(this.path!, { format: FORMAT, publications: [...this.#all] }, { replacer: withSeq });
      this.#unsaved = undefined;
      return true;
    } catch (thrown) {
      const error = unsavedError(toCellError(thrown));
      if (this.#unsaved === undefined) this.log(`warn: ${error.message}`);
      this.#unsaved = { error, again: setTimeout(() => this.#save(), SAVE_AGAIN_MS).unref() };
      return false;
    } finally {
      this.#saveMs = performance.now() - startMs;
      this.#saves.notify();
    }
  }

  /** Merges the publications of a file. If a name exists already, the newer value wins. */
  #load(path: string): void {
    for (const [name, publication] of this.#read(path)) {
      const root = rootIn(publication);
      if (this.#all.has(name) && (root === undefined || !isNewer(root, this.rootOf(name)))) continue;
      this.#all.set(name, publication);
      if ((publication.untilMs ?? Infinity) > Date.now()) this.network.keep(name, publication.kept, 0);
    }
  }

  /** Reads the publications of a file. A damaged file is moved aside. */
  #read(path: string): [string, Publication][] {
    const withSeq = (key: string, value: unknown): unknown =>
      key !== "seq" ? value : Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value as string);
    const checked = ({ format, publications }: { format: unknown; publications: [string, Publication][] }) => {
      if (format === FORMAT && publications.every(([, one]) => one.kept.every(isPublishedEntry))) return publications;
      throw new Error(`expected format ${FORMAT}`);
    };
    return readJson(path, checked, {
      parse: (bytes) => JSON.parse(bytes.toString(), withSeq),
      onDamage: ({ message }) => {
        renameSync(path, `${path}.damaged`);
        this.log(`warn: reading ${path}: ${message}. It is kept as .damaged, and not republished.`);
      },
    }) ?? [];
  }
}

function unsavedError(cause: CellError): CellError {
  const why = cause.message.replace(" Nothing was changed.", "");
  return new CellError(cause.code, `the DHT has the change, but this node would forget it at a restart: ${why}`, {
    cause,
  });
}

function rootIn(publication: Publication | undefined): Item | undefined {
  const [first] = publication?.kept ?? [];
  return first !== undefined && "item" in first ? first.item : undefined;
}

function isPublishedEntry(kept: PublishedEntry): boolean {
  return "item" in kept ? typeof kept.item.value === "string" : typeof kept.infoHash === "string";
}
