import { MINUTE, orElse, SECOND, setBounded } from "../../base/mod.ts";
import { isOpenPackage, packageManifest } from "../../package/mod.ts";
import {
  knownAuthors,
  openReleasesOf,
  type PublicKey,
  type PublishedRelease,
  vouchedHostsOf,
} from "../../registry/mod.ts";
import { fetchOpenRelease } from "../seed/mod.ts";
import { FollowedAuthor } from "./followed_author.ts";
import { hostKeyText } from "./host_key.ts";
import type { Offer } from "./offer.ts";
import { Refreshed } from "./refreshed.ts";
import { authorOfService } from "./service_author.ts";

/**
 * How often a machine with an open service fetches the histories of its authors, to learn of vouches. A vouch most likely
 * follows a deploy soon, so the interval is a tenth of the time since the last change, within these bounds.
 */
const HISTORY_MS_MIN = 3 * SECOND;
const HISTORY_MS_MAX = 5 * MINUTE;
/** The pause before a failed download of a release is repeated, and the number of downloads that are remembered. */
const DOWNLOAD_AGAIN_MS = 20 * SECOND;
const DOWNLOADS_MAX = 256;

/** Finds the authors under which this machine's own services with `allow = ["*@*"]` are offered. */
export class OwnOffers {
  readonly #authors = new Map<PublicKey, FollowedAuthor>();
  readonly #downloads = new Map<string, Refreshed<void>>();
  #last = { subjects: "", sinceMs: 0 };

  constructor(private readonly log: (line: string) => void) {}

  /** The offers of deployed services, given with their packages: those whose author has them open, and vouches for this host. */
  of(packages: ReadonlyMap<string, string>): Offer[] {
    const services = [...packages.keys()];
    if (services.length === 0) return [];
    const key = hostKeyText();
    const authorities = knownAuthors().map(({ authority }) => authority);
    const subjects = [...services.toSorted(), ...authorities].join();
    if (subjects !== this.#last.subjects) this.#last = { subjects, sinceMs: performance.now() };
    const intervalMs = Math.min(
      Math.max((performance.now() - this.#last.sinceMs) / 10, HISTORY_MS_MIN),
      HISTORY_MS_MAX,
    );
    const histories = new Map(authorities.flatMap((authority) => {
      const author = this.#authors.getOrInsertComputed(authority, () => new FollowedAuthor(authority, this.log));
      void author.news.refresh(intervalMs, 0);
      // One damaged history must not end the other offers. The refresh reports it.
      const history = orElse(() => author.history(), undefined);
      return history === undefined ? [] : [[authority, history] as const];
    }));
    return [...packages].flatMap(([service, sha256]) => {
      const authority = authorOfService(service, histories, (releases) => this.#hasCode(sha256, releases));
      if (authority === undefined) return [];
      const history = histories.get(authority)!;
      const isOffered = openReleasesOf(history, service).length > 0 &&
        vouchedHostsOf(history, service, Date.now()).includes(key);
      return isOffered ? [{ authority, service, localService: service }] : [];
    });
  }

  /**
   * Compares files, because a deploy adds this machine's settings to a package, which changes its hash. It fetches only
   * the newest release with the same types.
   */
  #hasCode(sha256: string, releases: readonly PublishedRelease[]): boolean | undefined {
    const { species, files } = packageManifest(sha256);
    const alike = releases.filter((release) => release.species === species);
    const held = alike.filter((release) => isOpenPackage(release.package));
    if (held.some((release) => Bun.deepEquals(packageManifest(release.package).files, files))) return true;
    const newest = alike.at(-1);
    if (newest === undefined || held.includes(newest)) return false;
    const download = this.#downloads.get(newest.package) ??
      new Refreshed(() => fetchOpenRelease(newest, (line) => this.log(`warn: ${line}`)));
    setBounded(this.#downloads, newest.package, download, DOWNLOADS_MAX);
    void download.refresh(DOWNLOAD_AGAIN_MS, 0);
    return undefined;
  }
}

/** Tells the deployer of a service that has no offer how it gets one. */
export function unofferedAdvice(service: string): string {
  return `it allows "*@*", but is offered to nobody yet. If you are its author, run: cell registry publish PATH --open\n` +
    "Otherwise deploy the source of the newest open release of one trusted author. " +
    `That author runs: cell registry vouch ${service} ${hostKeyText()} --for 1y`;
}
