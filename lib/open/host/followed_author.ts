import { type History, type PublicKey, refreshHistory, RegistryFetcher, storedHistory } from "../../registry/mod.ts";
import { Refreshed } from "./refreshed.ts";

/** An author's history on this machine, and its refresh from mirrors and seeds. */
export class FollowedAuthor {
  readonly news: Refreshed<unknown>;
  #last: History | undefined;

  constructor(readonly authority: PublicKey, readonly log: (line: string) => void) {
    this.news = new Refreshed(async () => await refreshHistory(authority, await this.#fetcher().sources(authority)));
  }

  /** Reads the stored history, which commands change, too. It may be old: vouches expire by themselves. */
  history(): History | undefined {
    return this.#last = storedHistory(this.authority, this.#last);
  }

  /** A new fetcher that knows the author's mirrors. */
  #fetcher(): RegistryFetcher {
    const fetcher = new RegistryFetcher((line) => this.log(`warn: ${line}`));
    fetcher.name(this.authority, []);
    return fetcher;
  }
}
