import { CellError, formatExactDuration, KeyedMutex, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { LENT_SERVICES_MAX, type LentLimits } from "../../host/sandbox/mod.ts";
import {
  type History,
  knownAuthors,
  type PublicKey,
  type PublishedRelease,
  registrySettings,
  stalenessOf,
  storedHistory,
  vouchedHostsOf,
} from "../../registry/mod.ts";
import type { Lending, LentService } from "../../service/agent_api/mod.ts";
import { hostKeyText } from "../host/mod.ts";
import { chooseRelease, releaseKey, sightingsOf, standingReleases } from "./choose_release.ts";
import { type LendingTerms, type StoredLending, storeLending } from "./lendings_file.ts";
import { lentName, poolOf } from "./lent_name.ts";
import { type DeployedLent, type LendingNode, runLent } from "./run_lent.ts";

/** The interval at which the author's mirrors and seeds are asked. It bounds how long a withdrawn release runs on. */
const RENEW_MS = 1 * MINUTE;
/** The pause before a package is fetched again that did not arrive. */
const RETRY_MS = 30 * SECOND;

/** The dependencies of `Lender`. */
export interface LenderPorts {
  readonly node: LendingNode;
  /** Returns the limits that this node only watches. Throws if it cannot run lent services. */
  watchedLimits(): string[];
  /** Asks the author's mirrors and seeds for the history, and stores it. Returns warnings about the sources. */
  renewHistory(authority: PublicKey): Promise<string[]>;
  /** Lets this machine relay for an author for a while. Returns false, and does not, if the DHT names no seed of theirs. */
  invite(authority: PublicKey): Promise<boolean>;
  fetchPackage(release: PublishedRelease): Promise<void>;
  now(): number;
  log(line: string): void;
}

/** Keeps the lent services of one author in line with the author's history. */
export class AuthorLending {
  #history: History | undefined;
  #standing = new Map<string, PublishedRelease[]>();
  /** Why nothing of the author may run now. */
  #obstacle: string | undefined;
  #problem: string | null = null;
  #renewedAtMs = -Infinity;
  #isRenewing = false;
  #installing: Promise<void> | undefined;
  /** The last failure of each service. */
  readonly #failures = new Map<string, { key: string; why: string; retryAtMs: number }>();
  /** Keeps a removal and a deploy apart. No download runs under it. */
  readonly #changes = new KeyedMutex();
  #isEnded = false;

  constructor(private lending: StoredLending, private readonly ports: LenderPorts) {}

  /** Changes the limits. Releases that wait keep waiting. */
  change(terms: LendingTerms): void {
    this.#store(terms);
    this.#failures.clear();
  }

  /** Renews the history in the background, if that is due. */
  renewIfDue(): void {
    if (this.#isRenewing || performance.now() - this.#renewedAtMs < RENEW_MS) return;
    this.#isRenewing = true;
    void this.ports.renewHistory(this.lending.authority).then(
      (warnings) => warnings.join("; ") || null,
      (error) => toCellError(error).message,
    )
      .then((problem) => {
        this.#problem = problem;
        this.#renewedAtMs = performance.now();
        this.#isRenewing = false;
      });
  }

  /** Stops the releases that may no longer run, and then deploys those that are due. Calls may overlap. */
  async reconcile(): Promise<void> {
    await this.#change(async () => {
      this.#read();
      for (const one of this.#deployed().filter((one) => !this.#mayRun(one))) await this.#remove(one);
    });
    // Store the sightings only now, so that a full disk keeps no withdrawn release running.
    if (this.#history !== undefined) {
      const sighting = { nowMs: this.ports.now(), wasChosen: false };
      this.#store({ seen: sightingsOf([...this.#standing.values()].flat(), this.lending.seen, sighting) });
    }
    await (this.#installing ??= this.#installDue().finally(() => this.#installing = undefined));
  }

  /** Stops following, and leaves the services as they are. */
  close(): void {
    this.#isEnded = true;
  }

  /** Removes the lending and its services. */
  async end(): Promise<void> {
    storeLending(this.lending.authority, undefined);
    this.close();
    await this.#change(async () => {
      const { node } = this.ports;
      const deployed = this.#deployed();
      for (const { name } of deployed) await node.remove(name);
      const standing = [...this.#standing.values()].flat().map((release) => release.package);
      await node.discard([...standing, ...deployed.flatMap(({ packages }) => packages)]);
    });
  }

  status(): Lending {
    this.#read();
    const { authority, limits, watched, isForSamples } = this.lending;
    const host = hostKeyText();
    const services = [...this.#standing.keys()].map((service) => this.#statusOf(service, host));
    const problem = this.#obstacle ?? this.#problem;
    const author = knownAuthors().find((one) => one.authority === authority)?.name ?? authority;
    return { authority, author, limits, isForSamples, host, watched: [...watched], problem, services };
  }

  #statusOf(service: string, host: PublicKey): LentService {
    const deployed = this.#deployed().find(({ origin }) => origin.service === service);
    const { release, waiting } = this.#choice(service);
    const due = this.#due(service);
    const failure = this.#failures.get(service);
    const failed = due !== undefined && failure?.key === releaseKey(due) ? failure : undefined;
    const isRefused = this.#obstacle !== undefined || failed?.retryAtMs === Infinity || !(release ?? waiting);
    const reasons = [
      due && `release ${due.release}: ${failed?.why ?? "its package is being fetched"}`,
      waiting && `release ${waiting.release} is too new, and waits for ${roundedUp(waiting.leftMs)}`,
      deployed?.state === "failing" && `see cell logs ${deployed.name}`,
      !release && !waiting && "its author has withdrawn every open release",
    ].filter((reason) => typeof reason === "string");
    return {
      service,
      localService: lentName(this.#limits().pool, service),
      release: deployed?.origin.release ?? null,
      state: deployed?.state ?? (isRefused ? "not lent" : "waiting"),
      instances: deployed?.instances ?? 0,
      reason: this.#obstacle ?? (reasons.join("; ") || null),
      isVouched: vouchedHostsOf(this.#history!, service, this.ports.now()).includes(host),
    };
  }

  /** Reads the stored history. A failure stops all services, since any of them may have been withdrawn. */
  #read(): void {
    try {
      this.#history = storedHistory(this.lending.authority, this.#history);
      this.#standing = this.#history === undefined ? new Map() : standingReleases(this.#history);
      this.#obstacle = this.#findObstacle();
    } catch (error) {
      this.#obstacle = toCellError(error).message;
    }
  }

  #findObstacle(): string | undefined {
    const { authority, watched } = this.lending;
    if (!knownAuthors().some((author) => author.authority === authority)) return "the author is no longer trusted";
    if (this.ports.watchedLimits().some((limit) => !watched.includes(limit))) {
      return "a limit that the kernel enforced can now only be watched. To accept that, run cell lend with the limits again";
    }
    const terms = { nowMs: this.ports.now(), maxAgeMs: registrySettings().maxAgeMs };
    const staleness = this.#history && stalenessOf(this.#history, terms);
    return staleness && `the author's history is refused: ${staleness}`;
  }

  #mayRun({ origin, package: sha256 }: DeployedLent): boolean {
    const key = releaseKey({ ...origin, package: sha256 });
    const isStanding = this.#standing.get(origin.service)?.some((one) => releaseKey(one) === key) === true;
    // Other limits need other mounts, so the service is deployed anew.
    return this.#obstacle === undefined && isStanding && Bun.deepEquals(origin.lent, this.#limits());
  }

  #choice(service: string): ReturnType<typeof chooseRelease> {
    const terms = { nowMs: this.ports.now(), minAgeMs: registrySettings().minAgeMs };
    return chooseRelease(this.#standing.get(service) ?? [], this.lending.seen, terms);
  }

  /** The release that should run, and does not. */
  #due(service: string): PublishedRelease | undefined {
    const { release } = this.#choice(service);
    if (this.#isEnded || this.#obstacle !== undefined || release === undefined) return undefined;
    const deployed = this.#deployed().find(({ origin }) => origin.service === service);
    return deployed === undefined || deployed.origin.release < release.release ? release : undefined;
  }

  async #installDue(): Promise<void> {
    for (const service of this.#standing.keys()) {
      const release = this.#due(service);
      if (release === undefined) continue;
      const key = releaseKey(release);
      const failure = this.#failures.get(service);
      if (failure?.key === key && this.ports.now() < failure.retryAtMs) continue;
      try {
        await this.#install(release);
      } catch (thrown) {
        const { code, message } = toCellError(thrown);
        const retryAtMs = code === "FAILED_PRECONDITION" ? Infinity : this.ports.now() + RETRY_MS;
        this.#failures.set(service, { key, why: message, retryAtMs });
        if (message !== failure?.why) this.ports.log(`warn: lending ${service} ${release.release}: ${message}`);
      }
    }
  }

  async #install(release: PublishedRelease): Promise<void> {
    const { node, fetchPackage } = this.ports;
    const others = this.#deployed().filter(({ origin }) => origin.service !== release.service);
    // `runLent` would refuse it too, but only after the download.
    if (others.length >= LENT_SERVICES_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `${LENT_SERVICES_MAX} services of its author are lent already`);
    }
    await fetchPackage(release);
    await this.#change(async () => {
      // The author may have withdrawn it during the download.
      this.#read();
      const due = this.#due(release.service);
      try {
        if (due !== undefined && releaseKey(due) === releaseKey(release)) await runLent(node, due, this.#limits());
      } finally {
        await node.discard([release.package]);
      }
    });
  }

  async #remove({ name, packages, origin }: DeployedLent): Promise<void> {
    await this.ports.node.remove(name);
    // The author and all seeds may be gone, so the package that will run next stays, as do all during an obstacle.
    if (this.#obstacle !== undefined) return;
    const next = this.#choice(origin.service).release?.package;
    await this.ports.node.discard(packages.filter((sha256) => sha256 !== next));
  }

  /** Runs a change of the deployed services, and records the offers that result. */
  #change(work: () => Promise<void>): Promise<void> {
    return this.#changes.run("", async () => {
      await work();
      const offered = this.#deployed().map(({ origin }) => origin.service).sort();
      this.#store({ offered });
    });
  }

  #store(change: Partial<StoredLending>): void {
    const lending = { ...this.lending, ...change };
    if (this.#isEnded || Bun.deepEquals(lending, this.lending)) return;
    storeLending(lending.authority, lending);
    this.lending = lending;
  }

  #limits(): LentLimits {
    return { pool: poolOf(this.lending.authority), ...this.lending.limits };
  }

  #deployed(): DeployedLent[] {
    return this.ports.node.deployed().filter(({ origin }) => origin.lent.pool === this.#limits().pool);
  }
}

function roundedUp(durationMs: number): string {
  const unitMs = durationMs < MINUTE ? SECOND : MINUTE;
  return formatExactDuration(Math.ceil(durationMs / unitMs) * unitMs);
}
