import type { CellError } from "../../base/mod.ts";
import { roleOf } from "../../package/mod.ts";
import type { StateStore, StoredRelease, StoredService } from "../../state/mod.ts";

/** How many cluster release numbers are remembered per service. The instances of earlier releases have long exited. */
const NUMBERS_KEPT = 8;

/**
 * An in-memory cache of the services in `state.db`, with their failures since the agent started. Every call that wakes
 * a service reads it.
 */
export class DeployedServices {
  /** Grows with every change of a service. */
  revision = 0;
  readonly #services = new Map<string, StoredService>();
  /** Why the last change of each service was undone. The next change clears it. */
  readonly #failures = new Map<string, CellError>();
  /**
   * The services that are known to answer: one of their instances has registered with this agent or answered its ping.
   */
  readonly #served = new Set<string>();

  /**
   * For each service, maps the numbers that its latest releases have on this node to their cluster-wide
   * numbers.
   */
  readonly #keptNumbers = new Map<string, Map<number, number>>();

  /**
   * Services for which `isOff` is true are left alone as if they were not deployed. `onChange` is called after a service
   * was reloaded from the store.
   */
  constructor(
    private readonly store: StateStore,
    isOff: (service: StoredService) => boolean,
    private readonly onChange: (name: string) => void,
  ) {
    for (const service of store.services()) if (!isOff(service)) this.#put(service);
  }

  get size(): number {
    return this.#services.size;
  }

  /** Returns all services, sorted by name. */
  all(): StoredService[] {
    return [...this.#services.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Whether a service is one of Cell's built-in roles. */
  isRole(name: string): boolean {
    const release = this.get(name)?.releases.at(-1);
    return release !== undefined && roleOf(release.package) !== undefined;
  }

  get(name: string): StoredService | undefined {
    return this.#services.get(name);
  }

  release(name: string, number: number): StoredRelease | undefined {
    return this.#services.get(name)?.releases.find((release) => release.number === number);
  }

  /** Whether a service has a candidate release; with `release`, one with that number. */
  hasCandidate(name: string, release?: number): boolean {
    return this.#services.get(name)?.releases.some(({ role, number }) =>
      role === "candidate" && (release === undefined || release === number)
    ) === true;
  }

  /**
   * Reloads a changed service from the store, clears its last failure, and returns it. Returns undefined if the service
   * was removed.
   */
  reload(name: string): StoredService | undefined {
    const service = this.store.service(name);
    this.replace(name, service);
    return service;
  }

  /** Like `reload`, with a service that need not be the stored one. */
  replace(name: string, service: StoredService | undefined): void {
    this.revision++;
    this.#failures.delete(name);
    if (service !== undefined) this.#put(service);
    else {
      this.#services.delete(name);
      this.#served.delete(name);
    }
    this.onChange(name);
  }

  /**
   * Reloads a service from the store after a change that no request caused. Unlike `reload`, it keeps the service's
   * last recorded failure.
   */
  refresh(name: string): void {
    const service = this.store.service(name);
    if (service !== undefined && this.#services.has(name)) this.#put(service);
    this.onChange(name);
  }

  /** Returns the release number that users see. That is the cluster's number, except for a node's own service. */
  shownNumber(name: string, release: number): number {
    return this.#keptNumbers.get(name)?.get(release) ?? release;
  }

  failed(name: string, error: CellError): void {
    this.#failures.set(name, error);
  }

  failureOf(name: string): CellError | undefined {
    return this.#failures.get(name);
  }

  /** Records that an instance of the service has answered. */
  hasAnswered(name: string): void {
    this.#served.add(name);
  }

  isKnownToAnswer(name: string): boolean {
    return this.#served.has(name);
  }

  #put(service: StoredService): void {
    const before = this.#services.has(service.name) ? this.#keptNumbers.get(service.name) ?? [] : [];
    const now = service.releases.map(({ number, marks }) => [number, marks.kept?.number ?? number] as const);
    // Put the current releases last, so that trimming keeps them. A release of an old API version may outlive many
    // later ones.
    const ended = [...before].filter(([number]) => now.every(([present]) => present !== number));
    this.#keptNumbers.set(service.name, new Map([...ended, ...now].slice(-NUMBERS_KEPT)));
    this.#services.set(service.name, service);
  }
}
