import { MINUTE } from "../../base/mod.ts";
import { knownAuthors, openReleasesOf, type PublicKey, vouchedHostsOf } from "../../registry/mod.ts";
import { FollowedAuthor } from "./followed_author.ts";
import { hostKeyText } from "./host_key.ts";
import type { Offer } from "./offer.ts";

/** How often a machine with an open service fetches the histories of its authors, to learn of vouches. */
const HISTORY_MS = 1 * MINUTE;

/** Finds the authors under which this machine's own services with `allow = ["*@*"]` are offered. */
export class OwnOffers {
  readonly #authors = new Map<PublicKey, FollowedAuthor>();

  constructor(private readonly log: (line: string) => void) {}

  /** The offers of these deployed services: one for each trusted author who has that name open, and vouches for this host. */
  of(services: readonly string[]): Offer[] {
    if (services.length === 0) return [];
    const key = hostKeyText();
    return knownAuthors().flatMap(({ authority }) => {
      const author = this.#authors.getOrInsertComputed(authority, () => new FollowedAuthor(authority, this.log));
      void author.news.refresh(HISTORY_MS, 0);
      const history = author.history();
      if (history === undefined) return [];
      return services
        .filter((service) => openReleasesOf(history, service).length > 0)
        .filter((service) => vouchedHostsOf(history, service, Date.now()).includes(key))
        .map((service) => ({ authority, service, localService: service }));
    });
  }
}

/** Tells the deployer of a service that has no offer how it gets one. */
export function unofferedAdvice(service: string): string {
  return `it allows "*@*", but is offered to nobody yet. If you are its author, run: cell registry publish PATH --open\n` +
    `Otherwise trust its author, who runs: cell registry vouch ${service} ${hostKeyText()} --for 1y`;
}
