import { Notifier } from "../../base/mod.ts";

/** A subscription to a notifier. Dispose it to unsubscribe. */
export interface Followed extends Disposable {
  readonly notifier: Notifier;
}

interface Service {
  readonly notifier: Notifier;
  followers: number;
}

/** Notifies watchers of changes to members and instances. A watcher of one service is not woken for other services. */
export class ChangeNotifier {
  /** Notified at every change. */
  readonly any = new Notifier();
  /** The notifiers of the services that are being watched. */
  readonly #services = new Map<string, Service>();

  /** How many services are followed. */
  get size(): number {
    return this.#services.size;
  }

  /** Notifies the watchers of `service`, or all watchers if none is given. */
  notify(service?: string): void {
    this.any.notify();
    if (service !== undefined) this.#services.get(service)?.notifier.notify();
    else for (const { notifier } of this.#services.values()) notifier.notify();
  }

  /** Notifies the watchers of these services, as when the node that runs them changes. */
  notifyEach(services: Iterable<string>): void {
    this.any.notify();
    for (const service of services) this.#services.get(service)?.notifier.notify();
  }

  /** Subscribes to the changes of one service, or to all changes if `service` is undefined. */
  follow(service: string | undefined): Followed {
    if (service === undefined) return { notifier: this.any, [Symbol.dispose]: () => {} };
    const followed = this.#services.getOrInsert(service, { notifier: new Notifier(), followers: 0 });
    followed.followers++;
    let isFollowed = true;
    return {
      notifier: followed.notifier,
      [Symbol.dispose]: () => {
        if (isFollowed && --followed.followers === 0) this.#services.delete(service);
        isFollowed = false;
      },
    };
  }
}
