import type { Advertisement } from "../agent_api/mod.ts";
import { type CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
import type { ProcessCredentials } from "./process_credentials.ts";
import { OFFLINE_POLL_MS, ReconnectingStream } from "./reconnecting_stream.ts";
import type { NetworkListener } from "./transports.ts";

/** The first wait while the agent is starting; each further one is twice as long, up to `POLL_MS`. */
export const POLL_FIRST_MS = 250 * MS;
/** So often it is looked whether there is an agent with a network, and tried again to listen where that failed. */
export const POLL_MS = 5 * SECOND;

/** An instance that wants to be reached by other nodes. */
export interface InstanceAdvertiserOptions {
  readonly agent: NodeAgent;
  readonly advertisement: Omit<Advertisement, "quicPort" | "tlsPort">;
  /** Which other clusters are let in. @default none */
  readonly admitsCluster?: ((clusterKey: string) => boolean) | undefined;
  onLink(link: Link): void;
  /** Hears of connections that were not let in, and of what keeps the instance from listening. */
  onRefused(error: CellError): void;
}

/** What an instance has while there is a network. */
interface Listening {
  readonly listener: NetworkListener;
  /** The authority that it was begun with. */
  readonly authority: string;
  readonly advertising: ReconnectingStream<boolean>;
}

/**
 * Lets other nodes reach an instance: while there is an agent with a network it listens and is in the catalog. When the agent
 * goes, connections live on, and the instance is announced again as soon as there is one. Until there was a network once it
 * checks a lock every `POLL_MS`, beside an agent every `OFFLINE_POLL_MS`, and loads nothing.
 */
export class InstanceAdvertiser {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hold: CredentialsHold | undefined;
  #stopListening = (): void => {};
  #listening: Listening | undefined;
  /** What changes comes one after the other. */
  #queue: Promise<void> = Promise.resolve();
  #isClosed = false;
  #waitMs = POLL_FIRST_MS;
  #lastTold = "";

  constructor(private readonly options: InstanceAdvertiserOptions) {
    this.#poll();
  }

  /** Where it listens now; undefined while it does not. */
  get ports(): Pick<NetworkListener, "quicPort" | "tlsPort"> | undefined {
    return this.#listening?.listener;
  }

  /** Is announced no longer and accepts no more. Connections that exist are the server's. */
  async close(): Promise<void> {
    if (this.#isClosed) return await this.#queue;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#stopListening();
    this.#listening?.advertising.close();
    await this.#enqueue(async () => {
      await this.#stop();
      // Connections that are drained go on with what they have; nothing new is certified.
      this.#hold?.release();
    });
  }

  /** Nothing is begun before there is a network; from then on the streams of the agent say what happens. */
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

  /** Listens, with the authority that there is now. */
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

  /** What stays wrong is told once; that the agent is away is its own affair. */
  #tell(error: CellError): void {
    if (error.code === "UNAVAILABLE" || error.code === "CANCELLED" || error.message === this.#lastTold) return;
    this.#lastTold = error.message;
    this.options.onRefused(error);
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    return this.#queue = this.#queue.then(step, step);
  }
}
