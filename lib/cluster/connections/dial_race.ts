import type { Link } from "../../net/mod.ts";

/** Several dials to one node, of which the first to connect is used. */
export class DialRace {
  readonly #result = Promise.withResolvers<Link>();
  #pending = 0;
  #isDecided = false;

  /** `discard` closes a link that has connected too late. */
  constructor(private readonly discard: (link: Link) => void) {}

  /** The first link that connects. Rejects with the last error once all dials have failed. */
  get winner(): Promise<Link> {
    return this.#result.promise;
  }

  add(dial: Promise<Link>): void {
    this.#pending++;
    dial.then((link) => {
      if (this.#isDecided) return this.discard(link);
      this.#isDecided = true;
      this.#result.resolve(link);
    }, (error: unknown) => {
      if (--this.#pending > 0) return;
      this.#isDecided = true;
      this.#result.reject(error);
    });
  }
}
