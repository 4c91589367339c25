import { SECOND } from "../../base/mod.ts";
import { closedServers, followClosingServers } from "./http_server_shutdown.ts";
import { thrownText } from "../errors/mod.ts";

/** Signals that ask a process to end. */
const ENDING: ReadonlySet<unknown> = new Set(["SIGTERM", "SIGINT"]);
/**
 * Handlers have at least so long after the last call, whatever the calls have left of the time. So long may also go on what
 * a handler without a promise has begun, such as a server that closes its connections. Most often it is a server or a timer
 * that nobody thought of, and a successor that needs the same port waits as long.
 */
const HANDLER_MS_MIN = 1 * SECOND;
const ADVICE = "A handler that needs time returns a promise, or calls process.exit() when it is done.";
const ADDING = ["on", "addListener", "once", "prependListener", "prependOnceListener"] as const;
const REMOVING = ["off", "removeListener"] as const;

type Handler = (...args: unknown[]) => unknown;
type Change = (this: unknown, event: string | symbol, handler: Handler) => unknown;
/** What became of a handler. One that returned no promise may go on with what nobody else knows of: it is open. */
type Outcome = "done" | "failed" | "open";

/** Handlers of user code that were called, or will be when the service has stopped. */
const called: Promise<Outcome>[] = [];
const prependListener = process.prependListener.bind(process);
/** When the process was asked to end. */
let askedAtMs = 0;
/** Resolves when the service of this process has stopped. */
let serviceStopped: Promise<void> | undefined;

/**
 * From now on it is known what user code does when this process is asked to end: `endProcess` gives it time. Called before
 * user code is loaded.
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

/** Calls `handle` with every such signal, before any handler of user code hears of it. */
export function onEndingSignal(signal: "SIGTERM" | "SIGINT", handle: () => void): void {
  prependListener(signal, handle);
}

/**
 * From now on handlers of user code are called when the service has stopped. Most of them close what calls use, such as a
 * pool of connections, and calls in flight would fail. A handler that closes an HTTP server is called as late. The server
 * answers until then, which loses no request.
 */
export function callHandlersAfter(stopped: Promise<void>): void {
  serviceStopped = stopped;
}

/**
 * Ends this process after its service has stopped. Handlers of user code have what is left of `graceMs` since the signal. One
 * that returned a promise is done with that, and one that closes an HTTP server when the last request is answered. What
 * any other has begun nobody knows: the process exits, has nothing left to wait for and ends after this has returned, or
 * is ended after `HANDLER_MS_MIN`.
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
  endAfter(HANDLER_MS_MIN, "something goes on after its signal handler").unref();
}

async function outcomeOf(handle: () => unknown, what: string, log: (line: string) => void): Promise<Outcome> {
  followClosingServers();
  try {
    const result = handle();
    // Libraries have promises of their own.
    if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") return "open";
    await result;
    return "done";
  } catch (error) {
    log(`error: ${what} failed: ${thrownText(error)}`);
    return "failed";
  }
}
