import { ANYONE, MINUTE, Notifier, orElse, SECOND, setBounded, toCellError } from "../../base/mod.ts";
import { isOpenPackage, packageManifest } from "../../package/mod.ts";
import {
  authorityOf,
  authorPeers,
  ownAuthor,
  type PublicKey,
  type PublishedRelease,
  registrySettings,
} from "../../registry/mod.ts";
import { readPortStatus } from "../../service/open_port/mod.ts";
import { askEverybody, askSeeds, fetchOpenRelease } from "./follow_author.ts";
import { SeedCatalog } from "./seed_catalog.ts";
import { USED_MAX, type UsedService, usedServices } from "./used_services.ts";

/** The pause between two passes over this machine's files, and between two authors that are asked about. */
const PASS_MS = 2 * SECOND;
/** The minimum time between two questions to the seeds of one author. A new line spreads by one hop in this time. */
const SEEDS_EVERY_MS = 15 * SECOND;
/** The time between two questions to all sources of one author, which cost a git fetch and whole histories. */
const EVERYBODY_EVERY_MS = 15 * MINUTE;
/** The first delay before a failed download is repeated. It doubles up to `EVERYBODY_EVERY_MS`. */
const RETRY_MS = 10 * SECOND;
/** The maximum number of species of one service whose newest release is fetched. */
const SPECIES_MAX = 4;
/** The maximum number of remembered downloads, and of remembered warnings. */
const REMEMBERED_MAX = 4 * SPECIES_MAX * USED_MAX;

/** The seeder's request to this machine's open port. */
export interface Seeding {
  /** The services that have had an open release, and are wanted or this machine's own. */
  readonly seeded: readonly UsedService[];
  /** Whether this machine's own author has published a service that anyone may call, so that it will be a host. */
  readonly isHost: boolean;
}

/** The dependencies of `Seeder`. */
export interface SeederOptions {
  /** Whether this machine seeds other authors' releases. It always seeds those of its own author. */
  isSeed(): boolean;
  /** The services that are installed from the registry, or lent. */
  installed(): readonly (UsedService & { readonly lent?: unknown })[];
  /** Called every few seconds. */
  serve(seeding: Seeding): void;
  /** Removes the packages beyond `[registry] keep`. */
  prune(): unknown;
  log(line: string): void;
}

/** Chooses and follows the open releases that this machine serves, until it is closed. */
export class Seeder {
  readonly #closed = new AbortController();
  readonly #catalog: SeedCatalog;
  readonly #asked = new Map<PublicKey, { readonly seedsAtMs: number; readonly everybodyAtMs: number }>();
  readonly #downloads = new Map<string, { readonly dueAtMs: number; readonly retryMs: number }>();
  readonly #warnings = new Map<string, string>();
  #wanted: readonly UsedService[] = [];

  constructor(private readonly options: SeederOptions) {
    this.#catalog = new SeedCatalog((line) => this.#log(line));
    // Separate loops, so that a slow DHT, mirror or download does not keep a withdrawn release on offer.
    void this.#repeat("reading the histories", () => this.#choose());
    void this.#repeat("asking for new lines", () => this.#askNext());
    void this.#repeat("fetching", () => this.#fetchMissing());
  }

  close(): void {
    this.#closed.abort();
  }

  async #repeat(attempt: string, pass: () => unknown): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await this.#orWarn(attempt, pass);
      await new Notifier().after(0, signal, PASS_MS);
    }
  }

  #choose(): void {
    const { isSeed, installed } = this.options;
    this.#wanted = isSeed() ? [...installed(), ...usedServices()] : [];
    this.#catalog.update(this.#wanted);
    const own = ownAuthor()?.authority;
    const isHost = this.#catalog.releases.some((one) =>
      // The package may have been removed.
      one.authority === own && orElse(() => packageManifest(one.package).allow?.includes(ANYONE), false)
    );
    this.options.serve({ seeded: this.#catalog.services, isHost });
  }

  /** Asks about the one author who has waited longest, which bounds the lookups however many authors there are. */
  async #askNext(): Promise<void> {
    // A relay needs the vouches to keep seats for the author's hosts.
    const relayed = readPortStatus()?.guestsOf.map(authorityOf) ?? [];
    const authors = new Set([...this.#wanted.map(({ authority }) => authority), ...this.#catalog.authors, ...relayed]);
    for (const authority of this.#asked.keys()) if (!authors.has(authority)) this.#asked.delete(authority);
    const askedOf = (one: PublicKey) => this.#asked.get(one) ?? { seedsAtMs: -Infinity, everybodyAtMs: -Infinity };
    const nowMs = performance.now();
    const [authority] = [...authors].filter((one) => nowMs - askedOf(one).seedsAtMs >= SEEDS_EVERY_MS)
      .sort((a, b) => askedOf(a).seedsAtMs < askedOf(b).seedsAtMs ? -1 : 1);
    if (authority === undefined) return;
    const { everybodyAtMs } = askedOf(authority);
    const isForEverybody = nowMs - everybodyAtMs >= EVERYBODY_EVERY_MS;
    this.#asked.set(authority, { seedsAtMs: nowMs, everybodyAtMs: isForEverybody ? nowMs : everybodyAtMs });
    if (isForEverybody) await askEverybody(authority);
    else await askSeeds(authority, await authorPeers(authority));
  }

  async #fetchMissing(): Promise<void> {
    // Lending fetches its own packages, within the disk that was lent.
    const used = [...this.options.installed().filter(({ lent }) => lent === undefined), ...usedServices()];
    const isUsed = (one: UsedService): boolean =>
      used.some(({ authority, service }) => authority === one.authority && service === one.service);
    for (const release of newestOfEachSpecies(this.#catalog.releases.filter(isUsed))) {
      const { dueAtMs = 0, retryMs = RETRY_MS } = this.#downloads.get(release.package) ?? {};
      if (isOpenPackage(release.package) || performance.now() < dueAtMs) continue;
      if (this.#closed.signal.aborted || registrySettings().keepBytes === 0) return;
      const isFetched = await this.#orWarn(`${release.service} ${release.release}`, async () => {
        await fetchOpenRelease(release, (line) => this.#log(`warn: ${line}`));
        await this.options.prune();
      });
      // A package that `[registry] keep` pushes out is not fetched again, or two would displace each other for ever.
      const next = isFetched ? Infinity : performance.now() + retryMs;
      const download = { dueAtMs: next, retryMs: Math.min(2 * retryMs, EVERYBODY_EVERY_MS) };
      setBounded(this.#downloads, release.package, download, REMEMBERED_MAX);
    }
  }

  /** Returns whether `act` has succeeded. Logs a failure, unless the attempt's last one was the same. */
  async #orWarn(attempt: string, act: () => unknown): Promise<boolean> {
    try {
      await act();
      return true;
    } catch (error) {
      const { message } = toCellError(error);
      if (this.#warnings.get(attempt) !== message) this.#log(`warn: ${attempt}: ${message}`);
      setBounded(this.#warnings, attempt, message, REMEMBERED_MAX);
      return false;
    }
  }

  #log(line: string): void {
    if (!this.#closed.signal.aborted) this.options.log(line.replace(/^(warn: )?/, "$1seed: "));
  }
}

/** The releases that newcomers ask for: a caller gets the newest one that fits its schema. */
function newestOfEachSpecies(releases: readonly PublishedRelease[]): PublishedRelease[] {
  const services = Map.groupBy(releases, ({ authority, service }) => `${authority}/${service}`);
  return [...services.values()].flatMap((all) =>
    [...Map.groupBy(all.toReversed(), ({ species }) => species).values()].slice(0, SPECIES_MAX).map(([one]) => one!)
  );
}
