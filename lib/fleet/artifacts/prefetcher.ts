import { backoffMs, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { rankSources, SOURCE_COUNT } from "./source_ranking.ts";
import type { ClusterPort, KeptArtifactSet } from "./cluster_interface.ts";

/** The delay before a failed prefetch of artifacts is retried. It doubles up to `RETRY_MS_MAX`. */
const RETRY_MS_MIN = 1 * SECOND;
const RETRY_MS_MAX = 1 * MINUTE;
const PRUNE_MS = 10 * MINUTE;

/** The operations that `Prefetcher` runs in each round. */
export interface PrefetchTasks {
  kept(): readonly KeptArtifactSet[];
  hold(artifacts: KeptArtifactSet): Promise<void>;
  makeReadable(artifacts: KeptArtifactSet): Promise<void>;
  prune(): void;
}

/**
 * Fetches artifacts before they are needed, one set at a time. This node stores every set for which it ranks among the
 * top three live nodes, so a lost source is replaced. It also fetches the keys of every service that it may run, while
 * a node with those keys is still alive.
 */
export class Prefetcher {
  /** The tasks of the last round that need no repetition. */
  #done = new Set<string>();
  #told = new Set<string>();
  #running: Promise<void> | undefined;
  #isDue = false;
  #isStopped = false;
  #failures = 0;
  #retry: Timer | undefined;
  #prunedAtMs = performance.now();

  constructor(private readonly cluster: ClusterPort, private readonly tasks: PrefetchTasks) {}

  /** Starts a round of prefetching. Call it when the releases or the nodes change. */
  wake(): void {
    this.#isDue = true;
    this.#running ??= outsideCalls(() => this.#run());
  }

  async settled(): Promise<void> {
    await this.#running;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#retry);
  }

  async #run(): Promise<void> {
    let isComplete = true;
    do {
      await pause();
      this.#isDue = false;
      isComplete = await this.#round();
    } while (this.#isDue && !this.#isStopped);
    this.#running = undefined;
    clearTimeout(this.#retry);
    if (isComplete || this.#isStopped) return void (this.#failures = 0);
    this.#retry = setTimeout(() => this.wake(), backoffMs(++this.#failures, RETRY_MS_MIN, RETRY_MS_MAX)).unref();
  }

  /** Fetches the missing artifacts and keys once. Returns whether all fetches succeeded. */
  async #round(): Promise<boolean> {
    const done = new Set<string>();
    const failed = new Set<string>();
    const attempt = async (task: string, work: () => Promise<void> | void): Promise<void> => {
      try {
        if (!this.#done.has(task)) await work();
        done.add(task);
      } catch (error) {
        // Do not log the first failure, which is normal: the other nodes may not know the release yet.
        const shouldLog = this.#failures > 0 && !this.#told.has(task);
        if (shouldLog) this.cluster.log(`warn: ${toCellError(error).message}; trying again`);
        if (shouldLog) this.#told.add(task);
        failed.add(task);
      }
    };
    const self = this.cluster.self();
    const nodes = [self, ...this.cluster.others()];
    for (const artifacts of this.tasks.kept()) {
      if (this.#isStopped) return true;
      const name = `${artifacts.package} ${artifacts.settings}`;
      const willing = nodes.filter((node) => node === self || this.cluster.isObeyedBy(artifacts.service, node.id));
      const isSource = artifacts.holders?.includes(self.id) ??
        rankSources(artifacts.package, willing).indexOf(self) < SOURCE_COUNT;
      if (isSource) await attempt(`hold ${name}`, () => this.tasks.hold(artifacts));
      const isReader = artifacts.isCurrent && artifacts.settings !== undefined &&
        this.cluster.readersOf(artifacts.service).some(({ id }) => id === self.id);
      if (isReader) await attempt(`read ${name}`, () => this.tasks.makeReadable(artifacts));
      await pause();
    }
    if (performance.now() - this.#prunedAtMs >= PRUNE_MS) {
      this.#prunedAtMs = performance.now();
      await attempt(`prune ${this.#prunedAtMs}`, () => this.tasks.prune());
    }
    this.#done = done;
    this.#told = this.#told.intersection(failed);
    return failed.size === 0;
  }
}

/** Yields to the event loop. */
function pause(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
