import { isSlowPath, RoundTripTable, RTT_MS_MAX } from "../../base/mod.ts";
import type { Link, RemotePeer } from "../../net/mod.ts";
import type { StreamTarget } from "../gossip/mod.ts";
import { type AgentDialer, dialAgent } from "./dial_agent.ts";

/** The maximum number of hosts whose round trip is remembered. */
const HOSTS_MAX = 1024;
/** The maximum number of concurrent patient dials. A further silent target gets its turn after a later dial. */
export const PATIENT_DIALS_MAX = 16;
/** A relayed handshake crosses the path twice. */
const RELAYED_HANDSHAKE_TRIPS = 2;

/** The dependencies of `SlowPathDialer`. */
export interface SlowPathDialerOptions {
  /** Connects as `dialAgent` does, with these additions to its dependencies. */
  dial(target: StreamTarget, path: DialPath, signal: AbortSignal, isBulk: boolean): ReturnType<typeof dialAgent>;
  /** The round trip to a member, as gossip knows it. */
  rttOfNode(node: string): number | undefined;
  /** Receives the round trip that a handshake has measured. */
  onMeasured(node: string, rttMs: number): void;
  /** Receives a patient dial's connection over a slow path. */
  onLateLink(target: StreamTarget, link: Link): void;
}

/** The part of `AgentDialer` that concerns the path to one target. */
export type DialPath = Pick<AgentDialer, "rttMs" | "onConnected" | "onSilence">;

/**
 * Dials agents with timeouts that follow the path, also where nothing is measured yet. Silence does not tell a dead near
 * node from a far one. So a dial fails after the near timeout, and one patient dial in the background waits as long as
 * the slowest path needs. Its measurement serves the following dials, and its connection the following calls.
 */
export class SlowPathDialer implements Disposable {
  /** The round trips by host, for targets whose node id is unknown or that are no members yet. */
  readonly #hosts = new RoundTripTable(HOSTS_MAX);
  /** The first addresses of the targets that have a patient dial. */
  readonly #patient = new Set<string>();
  readonly #ending = new AbortController();

  constructor(private readonly options: SlowPathDialerOptions) {}

  /** The round trip to a target; undefined if it is not measured. */
  rttOf({ node, hosts }: StreamTarget): number | undefined {
    const ofNode = node === undefined ? undefined : this.options.rttOfNode(node);
    return ofNode ?? hosts.map((host) => this.#hosts.of(host)).find((rttMs) => rttMs !== undefined);
  }

  /** Connects to an agent. Throws as `dialAgent`. */
  async dial(target: StreamTarget, signal: AbortSignal, isBulk: boolean = false): Promise<Link> {
    let isSilent = false;
    const path = { rttMs: () => this.rttOf(target), onConnected: this.#onConnected, onSilence: () => isSilent = true };
    const startedAtMs = performance.now();
    try {
      const link = await this.options.dial(target, path, signal, isBulk);
      // A short dial proves a near node. A long one may have waited for a relay, or for another address.
      const tookMs = performance.now() - startedAtMs;
      this.#report(link, link.pathRttMs ?? (isSlowPath(tookMs) ? undefined : tookMs));
      return link;
    } catch (error) {
      if (isSilent) void this.#dialPatiently(target);
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#ending.abort();
  }

  readonly #onConnected = (host: string, rttMs: number): void => {
    this.#hosts.outdate(host);
    this.#hosts.note(host, rttMs);
  };

  async #dialPatiently(target: StreamTarget): Promise<void> {
    const address = `${target.hosts[0]} ${target.nodePort}`;
    if (this.#patient.has(address) || this.#patient.size >= PATIENT_DIALS_MAX) return;
    this.#patient.add(address);
    const startedAtMs = performance.now();
    const path = { rttMs: () => RTT_MS_MAX, onConnected: this.#onConnected };
    // The dial that has failed before has reported this target.
    const link = await this.options.dial(target, path, this.#ending.signal, false).catch(() => undefined);
    this.#patient.delete(address);
    if (link === undefined) return;
    const relayedMs = (performance.now() - startedAtMs) / RELAYED_HANDSHAKE_TRIPS;
    link.pathRttMs ??= link.rttMs ?? relayedMs;
    if (!isSlowPath(link.pathRttMs)) return link.destroy();
    this.#report(link, link.pathRttMs);
    this.options.onLateLink(target, link);
  }

  #report({ peer }: Link, rttMs: number | undefined): void {
    if (rttMs !== undefined) this.options.onMeasured((peer as RemotePeer).node, rttMs);
  }
}
