import { MS, Notifier, notStartedError, SECOND } from "../../base/mod.ts";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import type { ChangeNotifier } from "./change_notifier.ts";

/** The maximum number of concurrent watchers. */
export const WATCHERS_MAX = 4096;
/** The minimum interval between updates to a watcher of one service. */
export const WATCH_MS_MIN = 100 * MS;
/** The minimum interval between updates to a watcher of all services, which can be megabytes in a large cluster. */
export const WATCH_ALL_MS_MIN = 1 * SECOND;
/** The poll interval for this node's own instances, which start, stop and change load without a notification. */
const WATCH_POLL_MS = 5 * SECOND;

/** The shared snapshot of the instances of one service, or of all services. */
interface View {
  watchers: number;
  /** Incremented whenever the instances change. */
  revision: number;
  instances: CatalogInstance[];
  text: string;
  /** The latest refresh, running or finished, and the notification count when it began. */
  refresh: Promise<void> | undefined;
  seen: number;
  refreshedAtMs: number;
}

/**
 * Streams the list of instances whenever it changes. All watchers of a service share one snapshot, so a change costs
 * the same for a thousand watchers as for one, and nothing for watchers of other services.
 */
export class InstanceWatchers {
  readonly #views = new Map<string | undefined, View>();
  #count = 0;

  /** `instances` returns the current instances. */
  constructor(
    private readonly changes: ChangeNotifier,
    private readonly instances: (service: string | undefined) => Promise<CatalogInstance[]>,
  ) {}

  /** The number of active watchers. */
  get count(): number {
    return this.#count;
  }

  /**
   * Yields the instances of a service, or of all services: at once, and after each change. A slow reader skips
   * intermediate states. Ends when `signal` is aborted. Throws RESOURCE_EXHAUSTED if there are too many watchers.
   */
  async *watch(service: string | undefined, signal: AbortSignal): AsyncGenerator<CatalogInstance[], void, void> {
    if (this.#count >= WATCHERS_MAX) {
      throw notStartedError("RESOURCE_EXHAUSTED", `following instances: ${WATCHERS_MAX} are followed already`, {
        retryable: true,
        data: { limit: "WATCHERS_MAX" },
      });
    }
    using followed = this.changes.follow(service);
    using held = this.#hold(service);
    const { notifier } = followed;
    let last: number | undefined;
    while (!signal.aborted) {
      const seen = notifier.count;
      await this.#refresh(held.view, service, seen);
      const { revision, instances, refreshedAtMs } = held.view;
      if (revision !== last) yield instances;
      last = revision;
      await notifier.after(seen, signal, WATCH_POLL_MS);
      const waitMs = refreshedAtMs + (service === undefined ? WATCH_ALL_MS_MIN : WATCH_MS_MIN) - performance.now();
      if (waitMs > 0) await new Notifier().after(0, signal, waitMs);
    }
  }

  #hold(service: string | undefined): Disposable & { readonly view: View } {
    const view = this.#views.getOrInsert(service, {
      watchers: 0,
      revision: 0,
      instances: [],
      text: "",
      refresh: undefined,
      seen: -1,
      refreshedAtMs: -Infinity,
    });
    view.watchers++;
    this.#count++;
    return {
      view,
      [Symbol.dispose]: () => {
        this.#count--;
        if (--view.watchers === 0) this.#views.delete(service);
      },
    };
  }

  /** Refreshes the view if it was made before notification number `seen`, or has expired. */
  #refresh(view: View, service: string | undefined, seen: number): Promise<void> {
    const isNew = view.seen >= seen && performance.now() - view.refreshedAtMs < WATCH_POLL_MS / 2;
    if (view.refresh !== undefined && isNew) return view.refresh;
    view.seen = seen;
    view.refreshedAtMs = performance.now();
    // Run refreshes in order, so that an older result cannot overwrite a newer one.
    const before = view.refresh ?? Promise.resolve();
    return view.refresh = before.catch(() => {}).then(() => this.#see(view, service));
  }

  async #see(view: View, service: string | undefined): Promise<void> {
    const instances = await this.instances(service);
    const text = JSON.stringify(instances);
    if (text === view.text) return;
    view.text = text;
    view.instances = instances;
    view.revision++;
  }
}
