import { type CellError, certainlyNotStarted, toCellError } from "../../base/mod.ts";
import { NUCLEUS, socketFile } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import { type Codec, compileCodec, type EventHandler, type ServiceEvents } from "../../schema/mod.ts";
import { type Delivery, ERROR_LENGTH_MAX, handlerId, type Outcome, plainOutcome, WINDOW } from "../core/mod.ts";
import { withoutSecrets } from "../../host/logs/mod.ts";

interface Route {
  readonly method: string;
  readonly options: EventHandler;
  /** Decodes the event's value; undefined for a method without a parameter. */
  readonly codec: Codec | undefined;
}

/** The agent's connection to one instance of its node. A delivery is an ordinary call on it. */
export class InstanceConnection {
  /** The maximum number of concurrent calls of each handler, by `handlerId`. */
  readonly limits = new Map<string, number>();
  readonly #routes = new Map<string, Route>();

  private constructor(private readonly client: RpcClient, service: string, { handles }: ServiceEvents) {
    for (const [method, options] of Object.entries(handles)) {
      const id = handlerId(options.on, service, method);
      const codec = options.takes && compileCodec(options.takes.type, options.takes.types, "event");
      this.#routes.set(id, { method, options, codec });
      this.limits.set(id, Math.min(WINDOW, options.maxConcurrency ?? WINDOW));
    }
  }

  /**
   * Connects to a local instance. `onDraining` is called once, when the instance stops accepting calls. Throws
   * UNAVAILABLE.
   */
  static async open(
    name: string,
    service: string,
    events: ServiceEvents,
    onDraining: () => void,
  ): Promise<InstanceConnection> {
    const link = await dialUnix(socketFile(name));
    const client = createClient(link, { service, callerService: NUCLEUS, onDraining });
    try {
      await client.schema();
    } catch (error) {
      await client.close();
      throw error;
    }
    return new InstanceConnection(client, service, events);
  }

  get isDraining(): boolean {
    return this.client.draining;
  }

  get closed(): Promise<unknown> {
    return this.client.closed;
  }

  /**
   * Calls the handler and returns the outcome. `stuckMs` is the time since the timeout of a handler that still runs:
   * this delivery's own, or one that has kept it from starting (`EventSequencer.stuckMs`).
   */
  async deliver(
    { handler, id, attempt, publishedAtMs, payload }: Delivery,
  ): Promise<{ outcome: Outcome; stuckMs?: number }> {
    const { method, options: { priority, cron }, codec } = this.#routes.get(handler)!;
    try {
      const args = codec === undefined ? [] : [codec.decode(payload, 0, payload.length)];
      const event = {
        id,
        attempt,
        publishedAt: publishedAtMs,
        ...cron !== undefined && { scheduledAt: publishedAtMs },
      };
      // The instance enforces the timeout, because only it knows when the handler starts. The supervisor kills a
      // blocked instance.
      await this.client.call(method, args, { event, priority, timeoutMs: Infinity });
      return { outcome: plainOutcome("done") };
    } catch (thrown) {
      const error = toCellError(thrown);
      const message = withoutSecrets(error.message).slice(0, ERROR_LENGTH_MAX).toWellFormed();
      const outcome = { result: resultOf(error, this.isDraining), code: error.code, message };
      const stuckMs = (error.data as { stuckMs?: unknown } | null | undefined)?.stuckMs;
      return error.code === "DEADLINE_EXCEEDED" && typeof stuckMs === "number" ? { outcome, stuckMs } : { outcome };
    }
  }

  close(): Promise<void> {
    return this.client.close();
  }
}

/**
 * Maps the error of a handler call to a delivery result. `isEnding` means that the instance is draining or
 * disconnected.
 */
export function resultOf(error: CellError, isEnding: boolean): Outcome["result"] {
  const { code, retryable } = error;
  if (code === "INVALID_ARGUMENT") return "rejected";
  if (certainlyNotStarted(error)) {
    if (isEnding) return "returned";
    if (retryable || code === "DEADLINE_EXCEEDED") return "refused";
  }
  if (code === "DEADLINE_EXCEEDED") return "failed";
  if (isEnding && (code === "UNAVAILABLE" || code === "CANCELLED")) return "crashed";
  return retryable ? "failed" : "rejected";
}
