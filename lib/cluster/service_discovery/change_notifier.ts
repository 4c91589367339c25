import { Notifier } from "../../base/mod.ts";

/** A notifier that somebody listens to, until it is disposed. */
export interface Followed extends Disposable {
  readonly notifier: Notifier;
}

interface Service {
  readonly notifier: Notifier;
  followers: number;
}

/** What changes of members and instances: who follows one service is not woken for another. */
export class ChangeNotifier {
  /** Notified at every change. */
  readonly any = new Notifier();
  /** Of services that somebody follows. */
  readonly #services = new Map<string, Service>();

  /** How many services are followed. */
  get size(): number {
    return this.#services.size;
  }

  /** Instances of this service have changed; without one, something that concerns all of them. */
  notify(service?: string): void {
    this.any.notify();
    if (service !== undefined) this.#services.get(service)?.notifier.notify();
    else for (const { notifier } of this.#services.values()) notifier.notify();
  }

  /** Something has changed that concerns these services and no others: a node that has them. */
  notifyEach(services: Iterable<string>): void {
    this.any.notify();
    for (const service of services) this.#services.get(service)?.notifier.notify();
  }

  /** The notifier of one service, or of everything. */
  follow(service: string | undefined): Followed {
    if (service === undefined) return { notifier: this.any, [Symbol.dispose]: () => {} };
    const followed = this.#services.get(service) ?? { notifier: new Notifier(), followers: 0 };
    this.#services.set(service, followed);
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
