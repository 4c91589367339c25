import { packageSchema } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { authorTitle, currentHistory, type HistorySource, knownAuthors } from "../authors/mod.ts";
import {
  type History,
  MIRRORS_MAX,
  type PublicKey,
  type PublishedRelease,
  type ReleaseCatalog,
  type Want,
} from "../core/mod.ts";
import { GitMirror, publicMirrorText } from "../mirror/mod.ts";
import { fetchPackage, peerHistorySources } from "../peers/mod.ts";

/** The number of packages fetched concurrently. A peer sends at most 32 items to one address at a time. */
const FETCHES_MAX = 4;
/**
 * The maximum number of mirrors that release records may add to one installation: one for each dependency of the
 * largest release.
 */
const HINTS_MAX = 256;

/** Fetches and caches the histories and packages of one installation, from mirrors and peers. */
export class RegistryFetcher implements ReleaseCatalog {
  /** The mirrors that the user has named. They may use the user's credentials, and may hold the files of any author. */
  readonly #named = new Map<string, GitMirror>();
  readonly #hinted = new Map<string, GitMirror>();
  readonly #mirrorsOf = new Map<PublicKey, Set<GitMirror>>();
  /** The mirrors that callers name for a service. An author may keep each service in a repository of its own. */
  readonly #hintsOf = new Map<string, Set<GitMirror>>();
  readonly #histories = new Map<PublicKey, Promise<History>>();
  readonly #packages = new Map<string, Promise<string | undefined>>();

  /** `everywhere` are mirrors that are asked about every author. */
  constructor(readonly warn: (line: string) => void, private readonly everywhere: readonly string[] = []) {}

  /** Adds mirrors that the user has named for an author. */
  name(authority: PublicKey, mirrors: readonly string[]): void {
    const trusted = knownAuthors().find((author) => author.authority === authority)?.mirrors ?? [];
    const known = this.#mirrorsOf.getOrInsert(authority, new Set());
    for (const text of [...this.everywhere, ...mirrors, ...trusted]) {
      known.add(this.#named.getOrInsertComputed(text, () => new GitMirror(text)));
    }
  }

  /** Returns the sources of an author's history: the mirrors known so far, and the peers. */
  async sources(authority: PublicKey): Promise<HistorySource[]> {
    return [...this.#mirrorsOf.get(authority) ?? [], ...await peerHistorySources(authority)];
  }

  /** Caches a history that was just fetched. */
  adopt(history: History): void {
    this.#histories.set(history.authority, Promise.resolve(history));
  }

  history(authority: PublicKey, hints: readonly string[]): Promise<History> {
    return this.#histories.getOrInsertComputed(
      authority,
      () =>
        this.#fetchHistory(authority, hints).catch((error: unknown) => {
          // Do not cache the failure, since the next caller may name a mirror that has the history.
          this.#histories.delete(authority);
          throw error;
        }),
    );
  }

  hint({ authority, service, mirrors }: Want): void {
    const known = this.#hintsOf.getOrInsert(`${authority}/${service}`, new Set());
    for (const mirror of this.#mirrorsCalled(mirrors)) known.add(mirror);
  }

  async schema(release: PublishedRelease): Promise<Schema> {
    await this.package(release);
    return await packageSchema(release.package);
  }

  /**
   * Fetches a release's package at most once, with `fetchPackage`. Resolves to the name of its source, or to undefined
   * if it was already stored.
   */
  package(release: PublishedRelease): Promise<string | undefined> {
    const key = `${release.authority}/${release.service}/${release.release}`;
    const hints = this.#hintsOf.get(`${release.authority}/${release.service}`);
    const mirrors = [...new Set([...this.#mirrorsOf.get(release.authority) ?? [], ...hints ?? []])];
    return this.#packages.getOrInsertComputed(key, () => fetchPackage(release, mirrors, this.warn));
  }

  /** Fetches several packages concurrently. After a failure it starts no more, and waits for those in progress. */
  async packages(releases: readonly PublishedRelease[]): Promise<void> {
    const waiting = [...releases];
    const outcomes = await Promise.allSettled(Array.from({ length: FETCHES_MAX }, async () => {
      try {
        for (let release; (release = waiting.shift()) !== undefined;) await this.package(release);
      } finally {
        waiting.length = 0;
      }
    }));
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  async #fetchHistory(authority: PublicKey, hints: readonly string[]): Promise<History> {
    this.name(authority, []);
    const mirrors = this.#mirrorsOf.get(authority)!;
    for (const mirror of this.#mirrorsCalled(hints.slice(0, MIRRORS_MAX))) mirrors.add(mirror);
    // If no mirror is known for this author, try those of other authors, since authors may share a repository.
    if (mirrors.size === 0) {
      for (const mirror of [...this.#named.values()].slice(0, MIRRORS_MAX)) {
        mirrors.add(mirror);
      }
    }
    const sources = await this.sources(authority);
    const { history, warnings } = await currentHistory(authority, sources, authorTitle(authority));
    warnings.forEach((line) => this.warn(line));
    return history;
  }

  /**
   * Returns the mirrors at these addresses. A mirror that only an untrusted author's record names gets no credentials.
   */
  #mirrorsCalled(texts: readonly string[]): GitMirror[] {
    return texts.flatMap((text) => {
      const known = this.#named.values().find(({ name }) => publicMirrorText(name) === text) ?? this.#hinted.get(text);
      if (known !== undefined || this.#hinted.size === HINTS_MAX) return known ?? [];
      if (this.#hinted.size === HINTS_MAX - 1) {
        this.warn(`the records name ${HINTS_MAX} mirrors: no further one is asked`);
      }
      return this.#hinted.getOrInsert(text, new GitMirror(text, { isHint: true }));
    });
  }
}
