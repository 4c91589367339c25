import { CellError, notStartedError, SECOND, setBounded, toCellError } from "../../base/mod.ts";

/**
 * The maximum number of nodes asked in one search. In a larger cluster a sleeping service may be missed; deploying it
 * on more nodes helps.
 */
export const ASKED_NODES_MAX = 32;
/** How long a failed search for a service on other nodes is cached. */
export const UNKNOWN_MS = 1 * SECOND;
/** The maximum number of service names whose failed search is cached. */
export const UNKNOWN_NAMES_MAX = 1000;

/** The maximum number of concurrent searches. Each search asks many nodes. */
export const SEARCHES_MAX = 256;
/** The maximum number of nodes asked to start a service, in the order in which they answered. */
export const WAKES_MAX = 3;

/** The dependencies of `SleepingServiceSearch`. */
export interface SearchedNodes {
  /** Returns the ids of the other nodes that gossip lists as alive or suspect, in no particular order. */
  present(): string[];
  /** Whether a service is deployed on a node; bounded in time. Rejects with FAILED_PRECONDITION where it is stopped. */
  has(node: string, service: string): Promise<boolean>;
  /** Starts an instance of `service` on `node`. */
  wake(node: string, service: string): Promise<boolean>;
  /** Resolves to true when an instance of the service appears in the catalog, or to false after a timeout. */
  arrived(service: string): Promise<boolean>;
  /** Returns a monotonic time in milliseconds. */
  now(): number;
  /** Returns a random number in [0, 1). */
  random(): number;
}

/**
 * Finds and wakes services that are deployed on another node but asleep, and so are missing from the catalog.
 * Concurrent searches for the same name share one round of queries.
 */
export class SleepingServiceSearch {
  readonly #running = new Map<string, Promise<boolean>>();
  /** For each service that no node has, the time until which it is not searched for again. */
  readonly #unknown = new Map<string, number>();

  constructor(private readonly nodes: SearchedNodes) {}

  /**
   * Searches for a service and wakes it. Returns whether an instance is now in the catalog. Throws the error of a node
   * that failed to start it, or RESOURCE_EXHAUSTED if too many searches are running.
   */
  find(service: string): Promise<boolean> {
    const until = this.#unknown.get(service);
    if (until !== undefined && this.nodes.now() < until) return Promise.resolve(false);
    if (!this.#running.has(service) && this.#running.size >= SEARCHES_MAX) return Promise.reject(tooMany(service));
    const search = () => this.#search(service).finally(() => this.#running.delete(service));
    return this.#running.getOrInsertComputed(service, search);
  }

  async #search(service: string): Promise<boolean> {
    if (await this.#wakeSomewhere(service)) return await this.nodes.arrived(service);
    setBounded(this.#unknown, service, this.nodes.now() + UNKNOWN_MS, UNKNOWN_NAMES_MAX);
    return false;
  }

  /**
   * Returns whether a node has started the service. If all attempts fail, throws the first error; if the service is
   * only found stopped, throws that error.
   */
  async #wakeSomewhere(service: string): Promise<boolean> {
    const asked = new Map(this.#someNodes().map((node) => [node, this.#ask(node, service)]));
    let failure: unknown;
    for (let wakes = 0; wakes < WAKES_MAX; wakes++) {
      const node = await Promise.any(asked.values()).catch((none: AggregateError) => {
        failure ??= stoppedAmong(none);
        return undefined;
      });
      if (node === undefined) break;
      asked.delete(node);
      try {
        if (await this.nodes.wake(node, service)) return true;
      } catch (error) {
        failure ??= error;
      }
    }
    if (failure !== undefined) throw failure;
    return false;
  }

  /** Resolves to the node if it has the service. */
  async #ask(node: string, service: string): Promise<string> {
    if (await this.nodes.has(node, service)) return node;
    throw new CellError("NOT_FOUND", `node ${node} has no ${service}`);
  }

  #someNodes(): string[] {
    const present = this.nodes.present();
    for (let index = 0; index < Math.min(ASKED_NODES_MAX, present.length - 1); index++) {
      const other = index + Math.floor(this.nodes.random() * (present.length - index));
      [present[index], present[other]] = [present[other]!, present[index]!];
    }
    return present.slice(0, ASKED_NODES_MAX);
  }
}

/** Returns the error from a node on which the service is stopped, if any. */
function stoppedAmong({ errors }: AggregateError): unknown {
  return errors.find((error) => toCellError(error).code === "FAILED_PRECONDITION");
}

function tooMany(service: string): CellError {
  const message = `looking for ${service}: ${SEARCHES_MAX} names are being looked for on other nodes already`;
  return notStartedError("RESOURCE_EXHAUSTED", message, { retryable: true });
}
