import type { Server } from "node:http";
import { MS } from "../../base/mod.ts";

/**
 * How often a closing server's idle connections are closed. Unlike Node, the runtime keeps them open for seconds after
 * `close`.
 */
const IDLE_CHECK_MS = 50 * MS;

/** Servers that were closed since `followClosingServers`. */
const closing: Promise<void>[] = [];
let isFollowing = false;

/**
 * Starts tracking the `node:http` servers that user code closes, for `closedServers`. Most programs write
 * `server.close(() => process.exit())`, and return no promise for the last request.
 */
export function followClosingServers(): void {
  if (isFollowing) return;
  isFollowing = true;
  // Load `node:http` only now, so that a service without such a server does not pay for it while it runs.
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
