import {
  answerWithin,
  CellError,
  KeyedMutex,
  retryWithin,
  SECOND,
  toCellError,
  withoutRepeats,
} from "../../base/mod.ts";
import { authorityOf, authorTitle, knownAuthors, type PublicKey, storedHistory } from "../../registry/mod.ts";
import type { LendApi, Lending, LendLimits } from "../../service/agent_api/mod.ts";
import { sightingsOf, standingReleases } from "./choose_release.ts";
import { AuthorLending, type LenderPorts } from "./author_lending.ts";
import { assertLimits, type LendingTerms, readLendings, storeLending } from "./lendings_file.ts";
import { poolOf } from "./lent_name.ts";

export type { LenderPorts };

/** The interval at which the stored histories are compared with the deployed services. */
const RECONCILE_MS = 5 * SECOND;
/** How long `lend` waits for the packages. They are fetched on afterwards. */
const FIRST_FETCH_MS_MAX = 20 * SECOND;
/** How long `lend` waits for an author behind a router, who looks for relays every 15 s. */
const INVITATION_MS = 30 * SECOND;

/** Follows all authors to whom this machine lends, and answers `cell lend`. */
export class Lender implements LendApi {
  readonly #authors = new Map<PublicKey, AuthorLending>();
  readonly #requests = new KeyedMutex();
  readonly #timer: Timer;
  readonly #logOnce = withoutRepeats((line) => this.ports.log(line));

  /** Resumes the stored lendings. Throws like `readLendings`. */
  constructor(private readonly ports: LenderPorts) {
    for (const one of readLendings()) this.#authors.set(one.authority, new AuthorLending(one, ports));
    this.#timer = setInterval(() => void this.reconcile(), RECONCILE_MS).unref();
  }

  /** Brings the deployed services in line with the stored histories. Failures are logged. */
  async reconcile(): Promise<void> {
    const authors = [...this.#authors.values()];
    for (const author of authors) author.renewIfDue();
    await Promise.all(
      [this.#removeOrphans(), ...authors.map((author) => author.reconcile())].map((work) =>
        work.catch((error: unknown) => this.#logOnce(`error: lending: ${toCellError(error).message}`))
      ),
    );
  }

  close(): void {
    clearInterval(this.#timer);
    for (const author of this.#authors.values()) author.close();
  }

  watchedLimits(): Promise<string[]> {
    return Promise.try(() => this.ports.watchedLimits());
  }

  lend(key: string, limits: LendLimits, accepted: string[], isForSamples?: boolean): Promise<Lending> {
    return this.#requests.run("", async () => {
      const authority = authorityOf(key);
      assertLimits(limits);
      if (!knownAuthors().some((author) => author.authority === authority)) {
        throw new CellError("PERMISSION_DENIED", `lending to ${authority}: it is not a trusted author`);
      }
      const watched = this.ports.watchedLimits();
      if (watched.some((limit) => !accepted.includes(limit))) {
        throw new CellError("FAILED_PRECONDITION", `lending: this node only watches ${watched}, which needs consent`);
      }
      // New limits alone must not turn a machine that takes samples into a host.
      isForSamples ??= readLendings().some((one) => one.authority === authority && one.isForSamples);
      const terms = { limits, watched, isForSamples };
      const author = this.#authors.get(authority) ?? await this.#follow(authority, terms);
      author.change(terms);
      await answerWithin(author.reconcile(), FIRST_FETCH_MS_MAX, () => {});
      return author.status();
    });
  }

  lendings(): Promise<Lending[]> {
    return Promise.try(() => [...this.#authors.values()].map((author) => author.status()));
  }

  endLending(key: string): Promise<void> {
    return this.#requests.run("", async () => {
      const authority = authorityOf(key);
      const author = this.#authors.get(authority);
      if (author === undefined) throw new CellError("NOT_FOUND", `nothing is lent to ${authorTitle(authority)}`);
      try {
        await author.end();
      } finally {
        if (!readLendings().some((one) => one.authority === authority)) this.#authors.delete(authority);
      }
    });
  }

  async #follow(authority: PublicKey, terms: LendingTerms): Promise<AuthorLending> {
    // Without the current history, the owner would choose releases that their author may have withdrawn.
    await this.#firstHistory(authority, terms).catch((thrown: unknown) => {
      const { code, message } = toCellError(thrown);
      const advice = "See cell dht stats, or name a mirror with cell registry trust --mirror";
      throw new CellError(code, message.replace("Name a mirror with --mirror.", advice), { cause: thrown });
    });
    const releases = [...standingReleases(storedHistory(authority)!).values()].flat();
    const seen = sightingsOf(releases, {}, { nowMs: this.ports.now(), wasChosen: true });
    const lending = { authority, ...terms, seen, offered: [] };
    storeLending(authority, lending);
    return this.#authors.getOrInsert(authority, new AuthorLending(lending, this.ports));
  }

  /** If all seeds are behind routers, this machine may be the first that can relay for them. */
  async #firstHistory(authority: PublicKey, { isForSamples }: LendingTerms): Promise<void> {
    const isInvited = !isForSamples && storedHistory(authority) === undefined && await this.ports.invite(authority);
    await retryWithin(
      isInvited ? INVITATION_MS : 0,
      () => this.ports.renewHistory(authority),
      (error) => toCellError(error).code === "UNAVAILABLE",
      { intervalMs: 2 * SECOND },
    );
  }

  /** Removes the services that a crash during `endLending`, or a restored backup, has left without their lending. */
  async #removeOrphans(): Promise<void> {
    const { node } = this.ports;
    const pools = [...this.#authors.keys()].map(poolOf);
    for (const { name, packages, origin: { lent: { pool } } } of node.deployed()) {
      if (pools.includes(pool)) continue;
      await node.remove(name);
      await node.discard(packages);
    }
  }
}
