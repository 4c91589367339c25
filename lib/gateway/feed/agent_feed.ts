import { alignedDelayMs, answerWithin, CellError, holdsWithin, MS, Notifier, SECOND } from "../../base/mod.ts";
import { NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import type { GatewayReport, GatewayUpdate, NameServerReport, PublicGateway } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { KEEPALIVE_MS } from "./gateway_updates.ts";

/** An agent that sends nothing for this long is taken to be frozen. It is also the timeout of each call to the agent. */
const SILENCE_MS_MAX = 2 * KEEPALIVE_MS + 1 * SECOND;
/** How often the gateway looks for an agent while none runs. */
const ABSENT_MS = 1 * SECOND;
/** The pause after a stream has ended, as when the agent restarts. */
const RECONNECT_MS = 200 * MS;
/** The least time between two reports. Any visitor can cause one, by asking for an unknown host or challenge. */
const REPORT_GAP_MS = 50 * MS;

/** The gateway's end of the stream from its agent. */
export class AgentFeed {
  /** Notifies after each update, and each second while no agent runs. */
  readonly changed: Notifier = new Notifier();
  #state: GatewayUpdate = {};
  #agent: AgentClient | undefined;
  #isAbsent = false;
  #isStreaming = false;
  #own: Omit<GatewayReport, "sentAtMs"> = { gateway: null, loaded: "" };
  #nameServer: NameServerReport | undefined;
  readonly #reportWanted = new Notifier();
  #reportedAtMs = -Infinity;

  /** `connect` resolves to undefined if no agent runs. */
  constructor(
    private readonly stopping: AbortSignal,
    private readonly connect: () => Promise<AgentClient | undefined> = connectIfRunning,
  ) {}

  /** The latest value of each part. A part stays the same object until the agent sends it again. */
  get state(): Readonly<GatewayUpdate> {
    return this.#state;
  }

  /** The connection to the agent; undefined while none answers. */
  get agent(): AgentClient | undefined {
    return this.#agent;
  }

  /** Whether the agent has exited, and no other has described the cluster since. False while it restarts or hangs. */
  get isAbsent(): boolean {
    return this.#isAbsent;
  }

  /** Whether an agent runs but has not listed the sites yet, as when it hangs while the gateway starts. */
  get awaitsSites(): boolean {
    return this.#state.sites === undefined && !this.#isAbsent;
  }

  /** Follows the agent until the gateway stops. Resolves with the first state, or when no agent gives one. */
  async follow(): Promise<void> {
    void this.#keepConnected();
    const isInformed = (): boolean => this.#isAbsent || (this.#state.cluster !== undefined && this.#isAnswered());
    await holdsWithin(SILENCE_MS_MAX, isInformed, { changed: this.changed, signal: this.stopping });
  }

  /** Tells this agent, and each later one, that the gateway is public. See `GatewayReport`. */
  reportPublic(gateway: PublicGateway, loaded: string): void {
    if (Bun.deepEquals(this.#own, { gateway, loaded })) return;
    this.#own = { gateway, loaded };
    this.#reportWanted.notify();
  }

  /** Like `reportPublic`, for the name server; undefined while no name is delegated. */
  reportNameServer(state: NameServerReport | undefined): void {
    if (Bun.deepEquals(this.#nameServer, state)) return;
    this.#nameServer = state;
    this.#reportWanted.notify();
  }

  /**
   * Waits until the sites and certificates are known to be at most `ageMsMax` older than this call. `timeoutMs` counts from the
   * oldest unanswered report, so that a frozen agent delays only the first requests.
   */
  async confirm(ageMsMax: number, timeoutMs: number): Promise<void> {
    const nowMs = performance.now();
    const isOver = (): boolean => !this.#isStreaming || (this.#state.answersMs ?? -Infinity) > nowMs - ageMsMax;
    if (isOver()) return;
    if (this.#reportedAtMs <= nowMs - ageMsMax) this.#reportWanted.notify();
    const waitedMs = this.#isAnswered() ? 0 : nowMs - this.#reportedAtMs;
    await holdsWithin(timeoutMs - waitedMs, isOver, { changed: this.changed });
  }

  #isAnswered(): boolean {
    return this.#state.answersMs === this.#reportedAtMs;
  }

  async #keepConnected(): Promise<void> {
    while (!this.stopping.aborted) {
      try {
        this.#agent = await this.connect();
        if (this.#agent === undefined) this.#isAbsent = true;
        else await this.#receive(this.#agent);
      } catch {
        // Keep the last state if the agent restarts or hangs. The next attempt finds out whether it has exited.
      }
      void this.#agent?.close();
      this.#agent = undefined;
      this.changed.notify();
      await new Notifier().after(0, this.stopping, this.#isAbsent ? alignedDelayMs(ABSENT_MS) : RECONNECT_MS);
    }
  }

  /** Applies the updates of one stream until it ends. Throws if it breaks or falls silent. */
  async #receive(agent: AgentClient): Promise<void> {
    const ending = new AbortController();
    try {
      const updates = agent.feedGateway(this.#reports(AbortSignal.any([ending.signal, this.stopping])));
      while (!this.stopping.aborted) {
        const next = await answerWithin(updates.next(), SILENCE_MS_MAX);
        if (next === undefined) throw new CellError("UNAVAILABLE", "the agent does not answer");
        if (next.done) return;
        this.#state = { ...this.#state, ...next.value };
        this.#isAbsent &&= next.value.cluster === undefined;
        this.#isStreaming = true;
        this.changed.notify();
      }
    } finally {
      this.#isStreaming = false;
      ending.abort();
    }
  }

  /** Yields a report at once, and then whenever one is wanted and the last one is answered. */
  async *#reports(ended: AbortSignal): AsyncGenerator<GatewayReport, void, void> {
    while (!ended.aborted) {
      const seen = this.#reportWanted.count;
      this.#reportedAtMs = performance.now();
      yield { ...this.#own, ...this.#nameServer && { nameServer: this.#nameServer }, sentAtMs: this.#reportedAtMs };
      await new Notifier().after(0, ended, REPORT_GAP_MS);
      await holdsWithin(Infinity, () => this.#isAnswered(), { changed: this.changed, signal: ended });
      await this.#reportWanted.after(seen, ended);
    }
  }
}

async function connectIfRunning(): Promise<AgentClient | undefined> {
  return ownerOf({ service: NUCLEUS, number: undefined }) && await connectToAgent({ timeoutMs: SILENCE_MS_MAX });
}
