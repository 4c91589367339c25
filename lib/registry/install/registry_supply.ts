import { packageSchema } from "../../package/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { currentHistory, type HistorySource } from "../ask_sources.ts";
import { type History, MIRRORS_MAX, type PublicKey, type PublishedRelease, type ReleaseCatalog } from "../core/mod.ts";
import { authorTitle, knownAuthors } from "../find_author.ts";
import { GitMirror } from "../git/git_mirror.ts";
import { fetchPackage } from "../peers/fetch_package.ts";
import { peerSources } from "../peers/peer_sources.ts";

/** Packages that are fetched at once. A peer sends 32 items to one address at a time. */
const FETCHES_MAX = 4;

/** The histories and packages of one installation, from mirrors and peers. Each is fetched once. */
export class RegistrySupply implements ReleaseCatalog {
  /** The mirrors that the user has named. They may use the user's credentials, and may hold the files of any author. */
  readonly #named = new Map<string, GitMirror>();
  readonly #hinted = new Map<string, GitMirror>();
  readonly #mirrorsOf = new Map<PublicKey, Set<GitMirror>>();
  readonly #histories = new Map<PublicKey, Promise<History>>();
  readonly #packages = new Map<string, Promise<string | undefined>>();

  /** `everywhere` are mirrors that are asked about every author. */
  constructor(private readonly warn: (line: string) => void, private readonly everywhere: readonly string[] = []) {}

  /** Takes mirrors that the user has named for an author. */
  name(authority: PublicKey, mirrors: readonly string[]): void {
    const trusted = knownAuthors().find((author) => author.authority === authority)?.mirrors ?? [];
    const known = this.#mirrorsOf.get(authority) ?? new Set();
    for (const text of [...this.everywhere, ...mirrors, ...trusted]) {
      if (!this.#named.has(text)) this.#named.set(text, new GitMirror(text));
      known.add(this.#named.get(text)!);
    }
    this.#mirrorsOf.set(authority, known);
  }

  /** The author's mirrors so far, and the peers. */
  async sources(authority: PublicKey): Promise<HistorySource[]> {
    return [...this.#mirrorsOf.get(authority) ?? [], ...await peerSources(authority)];
  }

  /** Takes a history that was just fetched. */
  adopt(history: History): void {
    this.#histories.set(history.authority, Promise.resolve(history));
  }

  history(authority: PublicKey, hints: readonly string[]): Promise<History> {
    if (!this.#histories.has(authority)) this.#histories.set(authority, this.#fetchHistory(authority, hints));
    return this.#histories.get(authority)!;
  }

  async schema(release: PublishedRelease): Promise<Schema> {
    await this.package(release);
    return await packageSchema(release.package);
  }

  /** See `fetchPackage`. */
  package(release: PublishedRelease): Promise<string | undefined> {
    const key = `${release.authority}/${release.service}/${release.release}`;
    const mirrors = [...this.#mirrorsOf.get(release.authority) ?? []];
    if (!this.#packages.has(key)) this.#packages.set(key, fetchPackage(release, mirrors, this.warn));
    return this.#packages.get(key)!;
  }

  /** Fetches several packages. After a failure none is begun, and those under way are finished. */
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
    for (const text of hints.slice(0, MIRRORS_MAX)) mirrors.add(this.#hint(text));
    // Authors may share a repository.
    if (mirrors.size === 0) {
      for (const mirror of [...this.#named.values()].slice(0, MIRRORS_MAX)) {
        mirrors.add(mirror);
      }
    }
    const { history, warnings } = await currentHistory(
      authority,
      await this.sources(authority),
      authorTitle(authority),
    );
    warnings.forEach((line) => this.warn(line));
    return history;
  }

  /** A mirror that only a stranger's record names gets no credentials. */
  #hint(text: string): GitMirror {
    if (!this.#hinted.has(text)) this.#hinted.set(text, new GitMirror(text, { isHint: true }));
    return this.#named.get(text) ?? this.#hinted.get(text)!;
  }
}
