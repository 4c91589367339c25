import type { Advertisement } from "../agent_api/mod.ts";
import { type CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
import type { ProcessCredentials } from "./process_credentials.ts";
import { OFFLINE_POLL_MS, ReconnectingStream } from "./reconnecting_stream.ts";
import type { NetworkListener, NetworkListenerOptions } from "./transports.ts";

/** The first delay between checks of whether a starting agent has its network on. It doubles up to `POLL_MS`. */
export const POLL_FIRST_MS = 250 * MS;
/** The interval for checking whether an agent with a network runs, and for retrying a failed listen. */
export const POLL_MS = 5 * SECOND;

/** The options of `InstanceAdvertiser`. */
export interface InstanceAdvertiserOptions extends NetworkListenerOptions {
  readonly agent: NodeAgent;
  readonly advertisement: Omit<Advertisement, "quicPort" | "tlsPort">;
}

/** An instance's listener and advertisement while the network is on. */
interface Listening {
  readonly listener: NetworkListener;
  /** The authority certificate with which the listener was started. */
  readonly authority: string;
  readonly advertising: ReconnectingStream<boolean>;
}

/**
 * Makes an instance reachable from other nodes: while an agent with a network runs, it listens and is in the catalog.
 * Connections survive the agent, and the instance is advertised again to the next one. Until the network is first on,
 * it loads nothing and only checks a lock: every `POLL_MS` without an agent, and every `OFFLINE_POLL_MS` with one.
 */
export class InstanceAdvertiser {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hold: CredentialsHold | undefined;
  #stopListening = (): void => {};
  #listening: Listening | undefined;
  /** Serializes starting and stopping the listener. */
  #queue: Promise<void> = Promise.resolve();
  #isClosed = false;
  #waitMs = POLL_FIRST_MS;
  #lastTold = "";

  constructor(private readonly options: InstanceAdvertiserOptions) {
    this.#poll();
  }

  /** The ports on which the instance listens; undefined while it does not. */
  get ports(): Pick<NetworkListener, "quicPort" | "tlsPort"> | undefined {
    return this.#listening?.listener;
  }

  /** Stops advertising and accepting. The server keeps its existing connections. */
  async close(): Promise<void> {
    if (this.#isClosed) return await this.#queue;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#stopListening();
    this.#listening?.advertising.close();
    await this.#enqueue(async () => {
      await this.#stop();
      // Draining connections keep their certificate, which is no longer renewed.
      this.#hold?.release();
    });
  }

  /** Polls until the network is on. From then on, the agent's streams report changes. */
  #poll(): void {
    if (this.#isClosed) return;
    const state = this.options.agent.state();
    if (state === "online") return this.#begin();
    const isSoon = state === "starting";
    const laterMs = state === "offline" ? OFFLINE_POLL_MS : POLL_MS;
    this.#timer = setTimeout(() => this.#poll(), isSoon ? this.#waitMs : laterMs);
    this.#waitMs = isSoon ? Math.min(2 * this.#waitMs, POLL_MS) : POLL_FIRST_MS;
    this.#timer.unref();
  }

  #begin(): void {
    const { agent, advertisement: { service, instance } } = this.options;
    const hold = this.#hold ??= holdCredentials(agent, { service, instance });
    void hold.credentials.then((credentials) => {
      if (this.#isClosed) return;
      this.#stopListening = credentials.listen({
        onRenewed: ({ certification }) => {
          if (this.#listening?.authority !== certification.authority) {
            void this.#enqueue(() => this.#start(credentials));
          }
        },
        onRevoked: (nodes) => {
          this.#listening?.listener.closeOf(nodes);
          void import("./transports.ts").then(({ closeLinksOf }) => closeLinksOf(nodes));
        },
        onOffline: () => void this.#enqueue(() => this.#stop()),
      });
    });
  }

  /** Starts listening, or restarts the listener if the authority has changed. */
  async #start(credentials: ProcessCredentials): Promise<void> {
    const authority = credentials.certificate!.certification.authority;
    if (this.#isClosed || this.#listening?.authority === authority) return;
    await this.#stop();
    const { agent, advertisement, onLink, admitsCluster } = this.options;
    try {
      const { listenToNetwork } = await import("./transports.ts");
      const onRefused = (error: CellError) => this.options.onRefused(error);
      const listener = await listenToNetwork(credentials, { onLink, onRefused, admitsCluster });
      if (this.#isClosed) return await listener.close();
      const { quicPort, tlsPort } = listener;
      const stream = new ReconnectingStream({
        agent,
        open: () => agent.advertise({ ...advertisement, quicPort, tlsPort }),
        onItem: () => {},
        onError: (error) => this.#tell(error),
      });
      this.#listening = { listener, authority, advertising: stream };
    } catch (error) {
      this.#tell(toCellError(error));
      this.#timer = setTimeout(() => void this.#enqueue(() => this.#start(credentials)), POLL_MS);
      this.#timer.unref();
    }
  }

  async #stop(): Promise<void> {
    const listening = this.#listening;
    this.#listening = undefined;
    listening?.advertising.close();
    await listening?.listener.close();
  }

  /** Reports an error, unless it repeats the last one or only means that the agent is down. */
  #tell(error: CellError): void {
    if (error.code === "UNAVAILABLE" || error.code === "CANCELLED" || error.message === this.#lastTold) return;
    this.#lastTold = error.message;
    this.options.onRefused(error);
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    return this.#queue = this.#queue.then(step, step);
  }
}
