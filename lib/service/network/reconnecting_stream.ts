import { backoffMs, type CellError, MS, SECOND, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { AgentStream, NodeAgent } from "./local_agent_client.ts";

/** The first delay before reopening a stream. It doubles up to `REOPEN_MS_MAX`. */
export const REOPEN_FIRST_MS = 100 * MS;
/** The maximum delay before reopening a stream, and so the polling interval for an agent that stays down. */
export const REOPEN_MS_MAX = 5 * SECOND;

/**
 * The polling interval while the agent's network is off. It is short, because a user who turns the network on is
 * waiting.
 */
export const OFFLINE_POLL_MS = 1 * SECOND;

/** The options of `ReconnectingStream`. */
export interface ReconnectingStreamOptions<T> {
  readonly agent: Pick<NodeAgent, "state">;
  /** Opens the stream. */
  open(): AgentStream<T>;
  onItem(item: T): void;
  /** Called when the stream fails or cannot be opened. It is then reopened. */
  onError?(error: CellError): void;
  /** Called at each poll while the agent's network is off. */
  onOffline?(): void;
}

/**
 * Opens a stream of the agent, and reopens it with back-off until it is closed. It retries even if no agent holds the
 * lock, as happens briefly during an upgrade. It belongs to no call and does not keep the process alive. It checks the
 * lock every `REOPEN_MS_MAX` while the agent stays down, and every `OFFLINE_POLL_MS` while the network is off.
 */
export class ReconnectingStream<T> {
  #items: AgentStream<T> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;
  #isClosed = false;

  constructor(private readonly options: ReconnectingStreamOptions<T>) {
    this.#open();
  }

  /** Closes the stream, and stops reopening it. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#items?.close();
  }

  #open(): void {
    const state = this.options.agent.state();
    if (state === "offline") this.options.onOffline?.();
    if (state === "offline") return this.#openLater(OFFLINE_POLL_MS);
    if (state !== "online") return this.#openSoon();
    outsideCalls(() => void this.#read());
  }

  async #read(): Promise<void> {
    try {
      this.#items = this.options.open();
      for await (const item of this.#items) {
        if (this.#isClosed) return;
        this.#failures = 0;
        this.options.onItem(item);
      }
    } catch (error) {
      if (!this.#isClosed) this.options.onError?.(toCellError(error));
    }
    this.#items = undefined;
    if (this.#isClosed) return;
    this.#openSoon();
  }

  #openSoon(): void {
    // Add jitter, because all processes of a node lose their streams at the same moment.
    this.#openLater(backoffMs(++this.#failures, REOPEN_FIRST_MS, REOPEN_MS_MAX) * (0.5 + Math.random() / 2));
  }

  #openLater(waitMs: number): void {
    this.#timer = setTimeout(() => this.#open(), waitMs);
    this.#timer.unref();
  }
}
