import { CellError, MINUTE, MS, SECOND, toCellError } from "../../../base/mod.ts";
import type { CargoHost } from "../../peer_api/mod.ts";
import type { Box, Reader } from "./box.ts";
import { boxesOf } from "./box_list.ts";
import { Fetcher } from "./fetcher.ts";
import { holderOrder, HOLDERS } from "./holder_order.ts";
import { Restocker } from "./restocker.ts";
import type { SealKey } from "./seal_key.ts";
import { notSealedHere, SealedSettings } from "./sealed_settings.ts";
import { asBox, Shelf } from "./shelf.ts";
import type { CargoCluster, KeptLoad, Load, PackageStore } from "./cargo_cluster.ts";

/** The nodes that can share a key may hear of a record a little later than this one. So long they are asked again. */
const SHARE_PAUSES_MS = [100 * MS, 400 * MS, 1 * SECOND];

/** A package arrives before its record, and is lent for this long without one. */
const AWAITS_RECORD_MS_MAX = 60 * MINUTE;

/** The dependencies of `Cargo`. */
export interface CargoOptions {
  readonly around: CargoCluster;
  readonly packages: PackageStore;
  /** For lists and boxes. */
  readonly folder: string;
  readonly key: SealKey;
}

/** Where a load is after `spread`. */
export interface Spread {
  /** By name, this node first. */
  readonly holders: readonly string[];
  /** Nodes that were asked and did not take it. */
  readonly refusals: readonly { readonly node: string; readonly reason: string }[];
}

/** The packages and sealed settings of kept services, on this node and on their way between nodes. */
export class Cargo implements CargoHost {
  readonly settings: SealedSettings;
  readonly #around: CargoCluster;
  readonly #packages: PackageStore;
  readonly #key: SealKey;
  readonly #shelf: Shelf;
  readonly #fetcher: Fetcher;
  readonly #restocker: Restocker;
  /** When each package was last held for a release, the oldest first. */
  readonly #heldAtMs = new Map<string, number>();
  #kept: readonly KeptLoad[] = [];

  constructor({ around, packages, folder, key }: CargoOptions) {
    [this.#around, this.#packages, this.#key] = [around, packages, key];
    this.#shelf = new Shelf(folder);
    this.#fetcher = new Fetcher(around, packages, this.#shelf, key);
    this.settings = new SealedSettings(around, this.#shelf, key, this.#fetcher);
    this.#restocker = new Restocker(around, {
      kept: () => this.#kept,
      hold: (load) => this.#restock(load),
      makeReadable: (load) => this.#assertReadable(load, []),
      prune: () => this.prune(),
    });
  }

  /**
   * Has three nodes hold a load before its record is written, or all that are alive and take it. Throws only if this node
   * cannot get it.
   */
  async spread(load: Load): Promise<Spread> {
    await this.hold(load);
    const waiting = holderOrder(load.package, this.#around.others());
    const holders = [this.#around.self().name];
    const refusals: { node: string; reason: string }[] = [];
    const fillSeat = async (): Promise<void> => {
      for (let node; (node = waiting.shift()) !== undefined;) {
        try {
          await this.#around.peer(node.id).holdLoad(load.service, load.package, load.settings ?? "");
          return void holders.push(node.name);
        } catch (error) {
          refusals.push({ node: node.name, reason: toCellError(error).message });
        }
      }
    };
    await Promise.all(Array.from({ length: HOLDERS - 1 }, fillSeat));
    return { holders, refusals };
  }

  /** Fetches what this node lacks of a load, from `first` if that has it. Throws UNAVAILABLE and RESOURCE_EXHAUSTED. */
  async hold(load: Load, first?: string): Promise<void> {
    this.#forgetHeld();
    this.#heldAtMs.delete(load.package);
    this.#heldAtMs.set(load.package, performance.now());
    const sources = this.#fetcher.sourcesOf(load, first);
    await Promise.all([this.#fetcher.package(load.package, sources), this.#boxesOf(load, sources)]);
  }

  /** Makes a release ready to start here. Throws as `hold`, and FAILED_PRECONDITION while its settings do not open. */
  async obtain(load: Load): Promise<void> {
    await this.hold(load);
    await this.#assertReadable(load, SHARE_PAUSES_MS);
  }

  /** Says which releases the cluster keeps. To be called whenever they or the nodes change. */
  retain(loads: readonly KeptLoad[]): void {
    this.#kept = loads;
    this.#restocker.wake();
  }

  /** Resolves when the work that `retain` has caused is done, or has failed for now. */
  settled(): Promise<void> {
    return this.#restocker.settled();
  }

  /** Removes old files of settings that neither a kept release nor one on this node needs. */
  prune(): void {
    const kept = this.#kept.flatMap(({ settings }) => settings ?? []);
    this.#shelf.prune(new Set([...kept, ...this.#around.deployedSettings()]));
  }

  close(): void {
    this.#restocker.stop();
  }

  /** Answers `CargoPeer.keptPackage`. A package that was deployed by hand stays on its node. */
  async *lendPackage(sha256: string): AsyncGenerator<Uint8Array, void, void> {
    this.#forgetHeld();
    if (!(this.#heldAtMs.has(sha256) || this.#around.keeps(sha256)) || !this.#packages.has(sha256)) {
      throw new CellError("NOT_FOUND", `this node has no package ${sha256.slice(0, 12)}`);
    }
    yield* this.#packages.read(sha256);
  }

  /** Answers `CargoPeer.sealedFile`. A new reader is stored before it gets the key, so that `secretsOf` knows of it. */
  lendFile(id: string, caller: string): Uint8Array {
    const bytes = this.#shelf.read(id);
    const box = asBox(bytes, id);
    const reader = box && this.#around.readersOf(box.service).find((node) => node.id === caller);
    if (box === undefined || reader === undefined) return bytes ?? new Uint8Array();
    const isKnown = box.readers.some((known) =>
      known.id === caller && Buffer.compare(known.sealKey, reader.sealKey) === 0
    );
    if (!this.#isNeeded(box.service, id) || !box.shareWith(reader, this.#key)) return bytes!;
    if (!isKnown) this.#shelf.putBox(box);
    return box.encode();
  }

  #forgetHeld(): void {
    for (const [sha256, atMs] of this.#heldAtMs) {
      if (performance.now() - atMs < AWAITS_RECORD_MS_MAX) return;
      this.#heldAtMs.delete(sha256);
    }
  }

  /**
   * Whether a release that can still start has a box. A rollback brings back old variables and no old secrets. A service that
   * was removed and made anew does not inherit the old one's boxes.
   */
  #isNeeded(service: string, box: string): boolean {
    return this.#kept.some((load) => {
      const list = load.service === service && load.settings !== undefined
        ? this.#shelf.list(load.settings)
        : undefined;
      if (list === undefined) return false;
      return load.isCurrent || load.isFallback ? boxesOf(list).includes(box) : list.env === box;
    });
  }

  /** As `hold`, without reading every byte of a package that is there. */
  async #restock(load: Load): Promise<void> {
    if (this.#packages.has(load.package)) await this.#boxesOf(load, this.#fetcher.sourcesOf(load));
    else await this.hold(load);
  }

  async #assertReadable(load: Load, pausesMs: readonly number[]): Promise<void> {
    for (const pauseMs of [0, ...pausesMs]) {
      if (pauseMs > 0) await Bun.sleep(pauseMs);
      const sources = this.#fetcher.sourcesOf(load);
      const boxes = await this.#boxesOf(load, sources);
      const opened = await Promise.all(boxes.map((box) => this.#fetcher.opensBox(box, sources)));
      if (opened.every(Boolean)) return;
    }
    throw notSealedHere(load.service);
  }

  async #boxesOf({ service, settings }: Load, sources: readonly Reader[]): Promise<Box[]> {
    if (settings === undefined) return [];
    const list = await this.#fetcher.list(service, settings, sources);
    return await Promise.all(boxesOf(list).map((id) => this.#fetcher.box(service, id, sources)));
  }
}
