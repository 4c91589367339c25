import type { Server } from "node:http";
import { MS } from "../../base/mod.ts";

/** The runtime keeps connections without a request open for seconds after `close`; Node closes them. */
const IDLE_CHECK_MS = 50 * MS;

/** Servers that were closed since `followClosingServers`. */
const closing: Promise<void>[] = [];
let isFollowing = false;

/**
 * From now on `closedServers` knows which HTTP servers of `node:http` user code closes. Most programs write
 * `server.close(() => process.exit())` and return no promise that says when the last request is answered.
 */
export function followClosingServers(): void {
  if (isFollowing) return;
  isFollowing = true;
  // Loaded now: a service without such a server does not need it.
  const { prototype } = process.getBuiltinModule("node:http").Server;
  const close = prototype.close;
  prototype.close = function (this: Server, onClosed?: (error?: Error) => void): Server {
    if (this.listening) closing.push(closed(this));
    return close.call(this, onClosed);
  };
}

/** Resolves when all servers that are being closed have answered their last request. */
export async function closedServers(): Promise<void> {
  await Promise.all(closing);
}

function closed(server: Server): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setInterval(() => server.closeIdleConnections(), IDLE_CHECK_MS);
  server.once("close", () => {
    clearInterval(timer);
    resolve();
  });
  return promise;
}
