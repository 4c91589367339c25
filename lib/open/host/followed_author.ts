import { type History, type PublicKey, storedHistory } from "../../registry/mod.ts";
import { askEverybody } from "../seed/mod.ts";
import { Refreshed } from "./refreshed.ts";

/** An author's history on this machine, and its refresh from mirrors and seeds. */
export class FollowedAuthor {
  readonly news: Refreshed<unknown>;
  /** The mirrors and seeds that have failed in the last refresh, or still owe their answer; see `askEverybody`. */
  readonly silent = new Map<string, string>();
  #last: History | undefined;

  constructor(readonly authority: PublicKey, readonly log: (line: string) => void) {
    this.news = new Refreshed(() => askEverybody(authority, this.silent));
  }

  /** Reads the stored history, which commands change, too. It may be old: vouches expire by themselves. */
  history(): History | undefined {
    return this.#last = storedHistory(this.authority, this.#last);
  }
}
