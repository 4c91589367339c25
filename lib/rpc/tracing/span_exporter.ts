import { answerWithin, errorCode, MINUTE, Notifier, parseRetryAfterMs, SECOND } from "../../base/mod.ts";
import { outsideCalls } from "../server/mod.ts";
import { readCollectorAnswer } from "./collector_answer.ts";
import { type Attributes, type EndedSpan, exportJson } from "./otlp_json.ts";
import { readTlsFiles } from "./tls_files.ts";
import type { TraceSettings } from "./trace_settings.ts";

/** The number of spans in a batch. A full batch is sent immediately. */
export const BATCH_SPANS = 512;
/** The maximum number of queued spans, not counting the batch in flight. */
export const QUEUED_SPANS_MAX = 2048;
/** The maximum number of attempts to send a batch, including the first. */
export const ATTEMPTS_MAX = 6;
/** Matches local hosts, which must bypass an HTTP proxy: the proxy would resolve them to its own machine. */
const THIS_MACHINE = /^(?:(?:.+\.)?localhost\.?|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\])$/;
/** The codes for a certificate that no trusted authority has signed. */
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)/;
/** The statuses that OTLP calls retryable. */
const RETRIED = new Set([429, 502, 503, 504]);
/** The delay between attempts doubles from `PAUSE_MS_MIN` to `PAUSE_MS_MAX`, which also caps Retry-After. */
const PAUSE_MS_MIN = 1 * SECOND;
const PAUSE_MS_MAX = 1 * MINUTE;
/** How long an exiting process waits for its collector. */
const CLOSE_MS_MAX = 1 * SECOND;
const WARNING_MS_MIN = 1 * MINUTE;
/** A larger change of the wall clock against the monotonic clock means that it was set. */
const CLOCK_STEP_MS = 2;

/** The outcome of an attempt that failed. */
interface Failure {
  readonly why: string;
  readonly isRetried: boolean;
  readonly retryAfterMs?: number | undefined;
  /** The number of spans that were lost; 0 if the collector only warns. @default the whole batch */
  readonly lostSpans?: number;
}

/** Sends spans to a collector in batches. Its timers keep no process alive. */
export class SpanExporter {
  readonly #queue: EndedSpan[] = [];
  /** Notified when the queue gets its first span, and when it holds a full batch. */
  readonly #filled = new Notifier();
  readonly #closing = new AbortController();
  readonly #sending: Promise<void>;
  #originMs = performance.timeOrigin;
  #lost = 0;
  #warnedAtMs = -Infinity;
  /** The reason why spans were last dropped, if rate limiting has kept it out of the log. */
  #untold: string | undefined;

  constructor(
    private readonly settings: TraceSettings,
    private readonly resource: Attributes,
    private readonly warn: (text: string) => void,
  ) {
    this.#sending = outsideCalls(() => this.#sendAll());
  }

  /** Takes a span, or drops it if the queue is full. */
  add(span: EndedSpan): void {
    if (this.#queue.length >= QUEUED_SPANS_MAX) return this.#lose(1, "the queue is full");
    const length = this.#queue.push(span);
    if (length === 1 || length === BATCH_SPANS) this.#filled.notify();
  }

  /** Sends the waiting spans without further pauses, and waits for one second at most. */
  async close(): Promise<void> {
    this.#closing.abort();
    await answerWithin(this.#sending, CLOSE_MS_MAX);
    if (this.#untold !== undefined) this.#tell(this.#untold);
  }

  async #sendAll(): Promise<void> {
    const { signal } = this.#closing;
    const queue = this.#queue;
    for (;;) {
      if (queue.length === 0) await this.#filled.after(this.#filled.count, signal);
      if (queue.length === 0) return;
      if (queue.length < BATCH_SPANS) await this.#filled.after(this.#filled.count, signal, this.settings.delayMs);
      await this.#send(queue.splice(0, BATCH_SPANS));
    }
  }

  async #send(batch: readonly EndedSpan[]): Promise<void> {
    const json = exportJson(this.resource, batch, this.#origin());
    const body = this.settings.isGzipped ? Bun.gzipSync(json) : json;
    for (let attempt = 1;; attempt++) {
      const failure = await this.#post(body);
      if (failure === undefined) return;
      const { why, isRetried, retryAfterMs, lostSpans = batch.length } = failure;
      const isLast = !isRetried || attempt === ATTEMPTS_MAX || this.#closing.signal.aborted;
      if (isLast) return this.#lose(Math.min(lostSpans, batch.length), why);
      const pauseMs = retryAfterMs ?? PAUSE_MS_MIN * 2 ** (attempt - 1) * (0.5 + Math.random() / 2);
      await new Notifier().after(0, this.#closing.signal, Math.min(pauseMs, PAUSE_MS_MAX));
    }
  }

  async #post(body: string | Uint8Array<ArrayBuffer>): Promise<Failure | undefined> {
    const { url, isGzipped, timeoutMs } = this.settings;
    const headers = new Headers(this.settings.headers);
    headers.set("Content-Type", "application/json");
    if (isGzipped) headers.set("Content-Encoding", "gzip");
    const signal = AbortSignal.timeout(timeoutMs);
    const route = THIS_MACHINE.test(new URL(url).hostname) ? { proxy: false } as const : {};
    let tls: Bun.TLSOptions;
    try {
      // Each request reads the files, so a renewed certificate needs no restart.
      tls = readTlsFiles(this.settings.tlsFiles);
    } catch (error) {
      return { why: (error as Error).message, isRetried: false };
    }
    try {
      // Use `Bun.fetch`, because user code may have wrapped the global `fetch` to trace it. Follow no redirects, which
      // would send the headers to another host.
      const response = await Bun.fetch(url, {
        method: "POST",
        headers,
        body,
        signal,
        redirect: "manual",
        tls,
        ...route,
      });
      return await failureIn(response, this.settings.headers);
    } catch (error) {
      const code = String(errorCode(error));
      if (UNTRUSTED.test(code)) {
        const advice = "OTEL_EXPORTER_OTLP_CERTIFICATE has to name the file of its authority";
        return { why: `its certificate is not trusted (${code}); ${advice}`, isRetried: false };
      }
      return { why: signal.aborted ? "it does not answer" : `it is not reached (${code})`, isRetried: true };
    }
  }

  /**
   * Returns the wall-clock time at which `performance.now` was 0. It can change: a board without a real-time clock gets
   * the time after its services have started.
   */
  #origin(): number {
    const originMs = Date.now() - performance.now();
    if (Math.abs(originMs - this.#originMs) > CLOCK_STEP_MS) this.#originMs = originMs;
    return this.#originMs;
  }

  #lose(spans: number, why: string): void {
    this.#lost += spans;
    if (performance.now() - this.#warnedAtMs >= WARNING_MS_MIN) this.#tell(why);
    else if (spans > 0) this.#untold = why;
  }

  #tell(why: string): void {
    this.#warnedAtMs = performance.now();
    this.#untold = undefined;
    this.warn(`sending traces to ${this.settings.url.origin}: ${why}. Spans lost so far: ${this.#lost}`);
  }
}

/**
 * Returns the failure or warning in a collector's response; undefined if it accepted the whole batch. OTLP forbids a
 * retry after a partial success.
 */
async function failureIn(response: Response, sent: Headers): Promise<Failure | undefined> {
  const { rejectedSpans, reason } = await readCollectorAnswer(response, sent);
  const told = reason === "" ? "" : ` (${reason})`;
  if (!response.ok) {
    return {
      why: `it answers with status ${response.status}${told}`,
      isRetried: RETRIED.has(response.status),
      retryAfterMs: parseRetryAfterMs(response.headers.get("Retry-After"), Date.now()),
    };
  }
  if (rejectedSpans === 0 && reason === "") return undefined;
  return {
    why: `it ${rejectedSpans > 0 ? "rejects spans" : "warns"}${told}`,
    isRetried: false,
    lostSpans: rejectedSpans,
  };
}
