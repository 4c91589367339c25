import { statSync } from "node:fs";
import { CellError, logFailure } from "../../base/mod.ts";
import { sha256OfFile } from "../../host/sys/mod.ts";
import { isOpenPackage, storedSourceFile } from "../../package/mod.ts";
import {
  latestVouchesOf,
  ownAuthor,
  type PublicKey,
  type PublishedRelease,
  releasesByService,
  serveItem,
  storedAuthorities,
  storedHistory,
  storedHistoryStamp,
} from "../../registry/mod.ts";
import type { UsedService } from "./used_services.ts";

/** The facts of one stored history that decide what a seed serves. */
interface AuthorFacts {
  readonly stamp: string;
  /** The hash of the last line. */
  readonly head: string;
  /** The open releases, withdrawn ones included, oldest first. */
  readonly open: readonly PublishedRelease[];
  /** The latest vouch for each host of each open service. */
  readonly vouches: readonly { readonly host: PublicKey; readonly until: string }[];
}

/** Decides which histories, packages and sources this machine serves to strangers, and serves them. */
export class SeedCatalog {
  readonly #facts = new Map<PublicKey, AuthorFacts>();
  readonly #sourceHashes = new Map<string, { readonly stamp: string; readonly hash: Promise<string> }>();
  #authors: PublicKey[] = [];
  #services: UsedService[] = [];
  #releases: PublishedRelease[] = [];

  constructor(private readonly log: (line: string) => void) {}

  /** The authors whose histories are served. */
  get authors(): readonly PublicKey[] {
    return this.#authors;
  }

  /** The services whose histories are served. As `wanted`, they give another catalog the same content. */
  get services(): readonly UsedService[] {
    return this.#services;
  }

  /** The releases that are served if their packages are here, the oldest of each author first. */
  get releases(): readonly PublishedRelease[] {
    return this.#releases;
  }

  /** The packages that are served. */
  get packages(): string[] {
    return [...new Set(this.#releases.map((release) => release.package))].filter(isOpenPackage);
  }

  /** The hosts for which each author with a stored history vouches now, whether or not that history is served. */
  vouchedHosts(): Map<PublicKey, PublicKey[]> {
    return new Map(
      this.#facts.entries().map(([authority, { vouches }]) => [
        authority,
        vouches.filter(({ until }) => Date.parse(until) > Date.now()).map(({ host }) => host),
      ]),
    );
  }

  /** Reads the histories that have changed, and chooses the releases of `wanted` and of this machine's own author. */
  update(wanted: readonly UsedService[]): void {
    const stored = new Set(storedAuthorities());
    for (const authority of this.#facts.keys()) if (!stored.has(authority)) this.#facts.delete(authority);
    for (const authority of stored) this.#read(authority);
    const own = ownAuthor()?.authority;
    const names = new Set(wanted.map(({ authority, service }) => `${authority}/${service}`));
    const all = [...this.#facts.values()];
    const open = all.flatMap(({ open }) => open)
      .filter(({ authority, service }) => authority === own || names.has(`${authority}/${service}`));
    this.#authors = [...new Set(open.map(({ authority }) => authority))];
    this.#services = [...Map.groupBy(open, ({ authority, service }) => `${authority}/${service}`).values()]
      .map(([one]) => ({ authority: one!.authority, service: one!.service }));
    this.#releases = open.filter((one) => !one.withdrawal);
    const packages = new Set(this.#releases.map((release) => release.package));
    for (const sha256 of this.#sourceHashes.keys()) if (!packages.has(sha256)) this.#sourceHashes.delete(sha256);
  }

  /** Like `serveItem`, for open releases only. `heads/KEY` is the hash of the last line of an author's history. */
  async *serve(item: string): AsyncGenerator<Uint8Array, void, void> {
    const [kind = "", id = ""] = item.split("/");
    if (!await this.#has(kind, id)) throw new CellError("NOT_FOUND", "this seed does not offer the item");
    if (kind === "heads") yield Buffer.from(this.#facts.get(`ed25519:${id}`)!.head);
    else yield* serveItem(item);
  }

  async #has(kind: string, id: string): Promise<boolean> {
    if (kind === "authors" || kind === "heads") return this.#authors.includes(`ed25519:${id}`);
    const releases = this.#releases.filter((release) => release.package === id);
    if (releases.length === 0 || !isOpenPackage(id)) return false;
    if (kind !== "sources") return true;
    // A release that is not open may have the same package from other source files, and has then replaced these.
    const hash = await this.#sourceHash(id);
    return hash !== undefined && releases.some(({ source }) => source?.hash === hash);
  }

  #sourceHash(sha256: string): Promise<string> | undefined {
    const path = storedSourceFile(sha256);
    const file = statSync(path, { throwIfNoEntry: false });
    if (file === undefined) return undefined;
    const stamp = `${file.ino} ${file.size} ${file.mtimeMs}`;
    if (this.#sourceHashes.get(sha256)?.stamp !== stamp) {
      this.#sourceHashes.set(sha256, { stamp, hash: sha256OfFile(path) });
    }
    return this.#sourceHashes.get(sha256)!.hash;
  }

  #read(authority: PublicKey): void {
    const stamp = storedHistoryStamp(authority);
    const before = this.#facts.get(authority);
    if (before?.stamp === stamp) return;
    // One damaged file must not end the seeding of the other authors.
    const facts = logFailure(this.log, "warn", () => factsOf(authority)) ?? { head: "", open: [], vouches: [] };
    this.#facts.set(authority, { stamp, ...facts });
  }
}

function factsOf(authority: PublicKey): Omit<AuthorFacts, "stamp"> {
  const history = storedHistory(authority);
  const releases = history ? [...releasesByService(history).values()].flat() : [];
  const open = releases.filter((release) => release.open !== undefined);
  const services = [...new Set(open.map(({ service }) => service))];
  const vouches = services.flatMap((service) => [...latestVouchesOf(history!, service).values()]);
  return { head: history?.lines.at(-1)?.hash ?? "", open, vouches };
}
