import { CellError, MIB } from "../../base/mod.ts";
import type { StoredEvent } from "./driver_interfaces.ts";
import { PUBLISHER_SHARE_MAX, WAITING_BYTES_MAX, WAITING_EVENTS_MAX } from "./event_limits.ts";

/** An amount of waiting events. */
interface Amount {
  readonly events: number;
  readonly bytes: number;
}

const NOTHING: Amount = { events: 0, bytes: 0 };

/**
 * Counts each publishing service's waiting events since the agent started, so that one service cannot use up the node's
 * capacity.
 */
export class PublisherQuota {
  readonly #amounts = new Map<string, Amount>();
  readonly #publishers = new WeakMap<StoredEvent, string>();

  /**
   * Throws RESOURCE_EXHAUSTED unless the service may add an event of `bytes`. `all` is the total of the node's waiting
   * events.
   */
  assertHeadroom(service: string, bytes: number, all: Amount): void {
    const own = this.#amounts.get(service) ?? NOTHING;
    const eventsMax = PUBLISHER_SHARE_MAX * (WAITING_EVENTS_MAX - all.events + own.events);
    const bytesMax = PUBLISHER_SHARE_MAX * (WAITING_BYTES_MAX - all.bytes + own.bytes);
    if (own.events + 1 <= eventsMax && own.bytes + bytes <= bytesMax) return;
    const amount = `${own.events} events of ${Math.round(own.bytes / MIB)} MiB`;
    throw new CellError(
      "RESOURCE_EXHAUSTED",
      `${amount} from ${service} wait on this node. A service may fill ` +
        `${PUBLISHER_SHARE_MAX * 100}% of the room that other publishers leave: see cell events`,
      { retryable: true },
    );
  }

  add(service: string, event: StoredEvent): void {
    const { events, bytes } = this.#amounts.get(service) ?? NOTHING;
    this.#amounts.set(service, { events: events + 1, bytes: bytes + event.bytes });
    this.#publishers.set(event, service);
  }

  /** Stops counting an event against its publisher's quota. */
  remove(event: StoredEvent): void {
    const service = this.#publishers.get(event);
    if (service === undefined) return;
    const { events, bytes } = this.#amounts.get(service)!;
    if (events === 1) this.#amounts.delete(service);
    else this.#amounts.set(service, { events: events - 1, bytes: bytes - event.bytes });
  }
}
