import { SECOND } from "../../base/mod.ts";
import { closedServers, followClosingServers } from "./http_server_shutdown.ts";
import { thrownText } from "../errors/mod.ts";

/** Signals that ask a process to end. */
const ENDING: ReadonlySet<unknown> = new Set(["SIGTERM", "SIGINT"]);
/**
 * The minimum time that the user's SIGTERM and SIGINT handlers get after the service's last call has ended. It also
 * limits work that a handler started without returning a promise. It is short, because such work is usually a forgotten
 * server or timer, and a new instance may be waiting for the port.
 */
const HANDLER_MS_MIN = 1 * SECOND;
const ADVICE = "A handler that needs time returns a promise, or calls process.exit() when it is done.";
const ADDING = ["on", "addListener", "once", "prependListener", "prependOnceListener"] as const;
const REMOVING = ["off", "removeListener"] as const;

type Handler = (...args: unknown[]) => unknown;
type Change = (this: unknown, event: string | symbol, handler: Handler) => unknown;
/** The result of a signal handler. "open" means that it returned no promise, so it may still have work in progress. */
type Outcome = "done" | "failed" | "open";

/** Handlers of user code that were called, or will be when the service has stopped. */
const called: Promise<Outcome>[] = [];
const prependListener = process.prependListener.bind(process);
/** When the process was asked to end. */
let askedAtMs = 0;
/** Resolves when the service of this process has stopped. */
let serviceStopped: Promise<void> | undefined;

/**
 * Starts tracking the SIGTERM and SIGINT handlers of user code, so that `endProcess` can wait for them. Call it before
 * loading user code.
 */
export function watchSignalHandlers(log: (line: string) => void): void {
  const watched = new WeakMap<Handler, Handler>();
  const watch = (event: string | symbol, handler: Handler): Handler => {
    if (!ENDING.has(event) || typeof handler !== "function") return handler;
    const found = watched.get(handler) ?? function (this: unknown, ...args: unknown[]): void {
      const call = (): Promise<Outcome> =>
        outcomeOf(() => handler.apply(this, args), `its ${String(event)} handler`, log);
      askedAtMs = performance.now();
      called.push(serviceStopped === undefined ? call() : serviceStopped.then(call));
    };
    watched.set(handler, found);
    return found;
  };
  const replace = (name: (typeof ADDING | typeof REMOVING)[number], choose: typeof watch): void => {
    const original = process[name] as Change;
    Object.defineProperty(process, name, {
      value(this: unknown, event: string | symbol, handler: Handler) {
        return original.call(this, event, choose(event, handler));
      },
      configurable: true,
      writable: true,
    });
  };
  for (const name of ADDING) replace(name, watch);
  for (const name of REMOVING) replace(name, (_event, handler) => watched.get(handler) ?? handler);
}

/** Calls `handle` for each `signal`, before any handler of user code. */
export function onEndingSignal(signal: "SIGTERM" | "SIGINT", handle: () => void): void {
  prependListener(signal, handle);
}

/**
 * Defers the signal handlers of user code until the service has stopped. Most of them close resources that calls in
 * flight need, such as a connection pool. An HTTP server that a handler closes keeps answering until then, so no
 * request is lost.
 */
export function callHandlersAfter(stopped: Promise<void>): void {
  serviceStopped = stopped;
}

/**
 * Ends this process after its service has stopped. User handlers get the rest of `graceMs` since the signal. It waits
 * for a handler's promise, and for the last request of an HTTP server that a handler closes. After any other handler,
 * the process exits by itself or is ended after `HANDLER_MS_MIN`.
 */
export async function endProcess(graceMs: number, log: (line: string) => void): Promise<void> {
  if (called.length === 0) process.exit(0);
  const endsAtMs = Math.max(askedAtMs + graceMs, performance.now() + HANDLER_MS_MIN);
  const endAfter = (waitMs: number, why: string): Timer =>
    setTimeout(() => {
      log(`${why}: the process ends without it. ${ADVICE}`);
      process.exit();
    }, Math.max(0, Math.min(waitMs, endsAtMs - performance.now())));
  const timer = endAfter(Infinity, "its signal handler took too long");
  const outcomes = await Promise.all(called);
  await closedServers();
  clearTimeout(timer);
  if (outcomes.includes("failed")) process.exitCode = 1;
  if (!outcomes.includes("open") && process.listenerCount("beforeExit") === 0) process.exit();
  endAfter(HANDLER_MS_MIN, "work is still pending after its signal handler").unref();
}

async function outcomeOf(handle: () => unknown, what: string, log: (line: string) => void): Promise<Outcome> {
  followClosingServers();
  try {
    const result = handle();
    // Accept any thenable, since libraries have their own promise classes.
    if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") return "open";
    await result;
    return "done";
  } catch (error) {
    log(`error: ${what} failed: ${thrownText(error)}`);
    return "failed";
  }
}
