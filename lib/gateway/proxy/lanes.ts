import type { RemoteService, RunningRelease } from "../../rpc/routing/mod.ts";
import type { BusyClient } from "../context/mod.ts";
import { refusal } from "../http_mapping/mod.ts";

/**
 * The maximum number of calls on one lane, an RPC client of the proxy. A connection carries 1,024 calls at once, and
 * more would have to wait.
 */
const CALLS_PER_LANE = 1000;
/** The maximum number of requests and WebSockets in flight at one gateway. */
export const CALLS_MAX = 30_000;
/** The maximum number of calls in flight per service, so that one service cannot use them all. */
export const CALLS_PER_SERVICE_MAX = 20_000;

/**
 * The kind of traffic on a lane. Uploads and WebSockets have their own connections, so that they never delay a short
 * request.
 */
export type LaneKind = "request" | "stream";

/** A client of a service, and the number of its calls. */
export interface Lane {
  readonly client: RemoteService;
  readonly kind: LaneKind;
  calls: number;
}

/** The proxy's pool of RPC clients (lanes). It opens another client for a service when the existing ones are full. */
export class Lanes {
  readonly #ofService = new Map<string, Lane[]>();
  #calls = 0;

  constructor(private readonly open: (service: string) => RemoteService) {}

  /** A client with room for one more call. Throws RESOURCE_EXHAUSTED at a limit. */
  take(service: string, kind: LaneKind): Lane {
    const lanes = this.#ofService.get(service) ?? [];
    if (this.#calls >= CALLS_MAX || lanes.reduce((sum, { calls }) => sum + calls, 0) >= CALLS_PER_SERVICE_MAX) {
      throw refusal("RESOURCE_EXHAUSTED", "too many requests are open at this gateway");
    }
    const lane = this.#withRoom(service, kind);
    lane.calls++;
    this.#calls++;
    return lane;
  }

  /** The running releases of a service, as the client for the next call knows them. */
  runningReleases(service: string, kind: LaneKind): Promise<RunningRelease[]> {
    return this.#withRoom(service, kind).client.releases();
  }

  release(lane: Lane): void {
    lane.calls--;
    this.#calls--;
  }

  /** The clients that have calls in flight. */
  busy(): BusyClient[] {
    return [...this.#ofService.values()].flat().filter(({ calls }) => calls > 0)
      .map(({ client }) => ({ client, cancel: () => void client.close() }));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#ofService.values()].flat().map(({ client }) => client.close()));
  }

  #withRoom(service: string, kind: LaneKind): Lane {
    const lanes = this.#ofService.get(service) ?? this.#ofService.set(service, []).get(service)!;
    let lane = lanes.find((one) => one.kind === kind && one.calls < CALLS_PER_LANE);
    if (lane === undefined) lanes.push(lane = { client: this.open(service), kind, calls: 0 });
    return lane;
  }
}
