import { dirname } from "node:path";
import { type CellError, notStartedError, SECOND } from "../../base/mod.ts";
import {
  dialUnix,
  type DialUnixOptions,
  type Link,
  type Listener,
  listenUnix,
  type ListenUnixOptions,
} from "../../net/mod.ts";
import { LocalLink } from "./local_link.ts";
import { MemoryBudget } from "../memory/mod.ts";
import { Poller } from "../polling/mod.ts";

/** The timeout for the switch to shared memory with the transport "shm". */
const MOVE_MS_MAX = 10 * SECOND;

/**
 * The transport to a local process: only the Unix socket ("uds"), only shared memory ("shm"), or the socket at first
 * and shared memory once the connection is busy ("auto").
 */
export type LocalTransport = "auto" | "uds" | "shm";

/** The options of `dialLocal`. */
export interface DialLocalOptions extends DialUnixOptions {
  readonly transport: LocalTransport;
  /** Returns this user's local secret. Both sides must prove that they know it before they share memory. */
  readonly secret: () => Uint8Array;
}

/** The options of `listenLocal`. */
export interface ListenLocalOptions extends Omit<ListenUnixOptions, "onLink"> {
  /** Receives each connection whose peer is the same user or root. */
  onLink(link: Link): void;
  /** The path that clients connect to, for a socket that is linked into a folder above. @default the socket's own */
  readonly shownAt?: string;
  readonly secret: () => Uint8Array;
}

let sharedPoller: Poller | undefined;
let sharedBudget: MemoryBudget | undefined;

/** Returns the poller that all connections of this process share. */
function poller(): Poller {
  return sharedPoller ??= new Poller();
}

/** Returns the memory budget that all listeners of this process share. */
function budget(): MemoryBudget {
  return sharedBudget ??= new MemoryBudget();
}

/**
 * Connects to the socket at `path`. Throws like `dialUnix`. With the transport "shm", also throws FAILED_PRECONDITION
 * if the connection cannot switch to shared memory.
 */
export async function dialLocal(path: string, options: DialLocalOptions): Promise<Link> {
  const { transport, secret } = options;
  const socket = await dialUnix(path, options);
  if (transport === "uds") return socket;
  const when = transport === "shm" ? "asked" : "auto";
  const link = new LocalLink(socket, { role: "client", when, secret, socket: path, poller: poller() });
  if (transport === "auto") return link;
  const timer = setTimeout(() => link.destroy(tooLate(path)), MOVE_MS_MAX);
  try {
    await link.moved;
    return link;
  } catch (error) {
    link.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** Listens at `path` like `listenUnix`, and lets those clients move into shared memory that ask for it. */
export function listenLocal(path: string, options: ListenLocalOptions): Promise<Listener> {
  const { secret, shownAt = path } = options;
  const places = { socket: shownAt, ownFolder: dirname(path) };
  return listenUnix(path, {
    ...options,
    onLink: (socket) =>
      options.onLink(
        new LocalLink(socket, { role: "server", secret, ...places, budget: budget(), poller: poller() }),
      ),
  });
}

function tooLate(path: string): CellError {
  return notStartedError("UNAVAILABLE", `connecting to ${path}: it did not answer within ${MOVE_MS_MAX} ms`);
}
