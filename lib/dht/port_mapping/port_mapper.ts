import { answerWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { leaseByNatPmp } from "./nat_pmp.ts";
import { leaseByPcp } from "./pcp.ts";
import type { Gateway, Lease, LeaseProtocol, LeaseRequest } from "./port_lease_types.ts";
import { leaseByUpnp } from "./upnp.ts";

const PROTOCOLS: ReadonlyMap<string, LeaseProtocol> = new Map([
  ["PCP", leaseByPcp],
  ["NAT-PMP", leaseByNatPmp],
  ["UPnP", leaseByUpnp],
]);
/** The mapping lifetime that RFC 6886 recommends. */
const LIFETIME_SECS = 7_200;
/**
 * The retry delay after a refusal. It is also the longest renewal interval, since routers lose their mappings when they
 * restart.
 */
const PAUSE_MS_MAX = 15 * MINUTE;
const PAUSE_MS_MIN = 1 * SECOND;
/** How long a stopping node waits for the router to release the mapping. */
const RELEASE_MS_MAX = 2 * SECOND;

/** A forwarded port. */
export interface PortMapping extends Lease {
  readonly protocol: string;
}

/** The port to keep forwarded. */
export interface PortMapperOptions extends Pick<LeaseRequest, "transport" | "port"> {
  /** Returns the current gateway. Called before each attempt, since the machine may have changed networks. */
  gateway(): Gateway | undefined;
  log(line: string): void;
}

/** Keeps one port forwarded. */
export class PortMapper {
  readonly #nonce = crypto.getRandomValues(new Uint8Array(12));
  #held: { readonly gateway: Gateway; readonly mapping: PortMapping } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #attempt: Promise<void>;
  #lastLine = "";
  #isClosed = false;

  constructor(private readonly options: PortMapperOptions) {
    this.#attempt = this.#renew();
  }

  /** The current mapping; undefined while no router forwards the port. */
  get mapping(): PortMapping | undefined {
    return this.#held?.mapping;
  }

  /** Stops renewing and releases the mapping. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    const release = async (): Promise<void> => {
      if (this.#held === undefined) return;
      await this.#ask(this.#held.mapping.protocol, this.#held.gateway, 0);
      this.#held = undefined;
    };
    await answerWithin(this.#attempt.then(release), RELEASE_MS_MAX);
  }

  async #renew(): Promise<void> {
    const { transport, port, log } = this.options;
    const gateway = this.options.gateway();
    const mapping = gateway && await this.#lease(gateway);
    if (this.#isClosed && mapping === undefined) return;
    this.#held = mapping && { gateway: gateway!, mapping };
    if (this.#isClosed) return;
    const what = `${transport.toUpperCase()} port ${port}`;
    const line = mapping === undefined
      ? `warn: the router does not forward ${what} by PCP, NAT-PMP or UPnP. Forward it by hand, or use --read-only.`
      : `the router forwards ${mapping.host}:${mapping.port} to ${what} (${mapping.protocol})`;
    if (gateway !== undefined && line !== this.#lastLine) log(this.#lastLine = line);
    const pauseMs = Math.max(Math.min((mapping?.lifetimeSecs ?? Infinity) * SECOND / 2, PAUSE_MS_MAX), PAUSE_MS_MIN);
    this.#timer = setTimeout(() => this.#attempt = this.#renew(), pauseMs).unref();
  }

  /** Requests a mapping with each protocol in turn, starting with the protocol that worked last. */
  async #lease(gateway: Gateway): Promise<PortMapping | undefined> {
    for (const protocol of new Set([this.mapping?.protocol ?? [], ...PROTOCOLS.keys()].flat())) {
      if (this.#isClosed) break;
      const lease = await this.#ask(protocol, gateway, LIFETIME_SECS);
      if (lease !== undefined && lease.port !== 0 && lease.lifetimeSecs > 0) return { ...lease, protocol };
    }
    return undefined;
  }

  #ask(protocol: string, gateway: Gateway, lifetimeSecs: number): Promise<Lease | undefined> {
    const { transport, port } = this.options;
    const request = { transport, port, outsidePort: this.mapping?.port ?? port, lifetimeSecs, nonce: this.#nonce };
    return PROTOCOLS.get(protocol)!(gateway, request).catch(() => undefined);
  }
}
