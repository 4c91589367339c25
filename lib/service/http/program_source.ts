import type { ProgramAddress } from "./connection.ts";
import { ConnectionPool } from "./connection_pool.ts";
import { Exchange } from "./exchange.ts";
import type { Source } from "./request.ts";
import { openUpgrade } from "./upgrade_bridge.ts";
import { openWebSocket } from "./websocket_bridge.ts";

/**
 * Returns the source for a program that speaks HTTP/1.x at an address. `warn` is called for each malformed response.
 */
export function programSource(address: ProgramAddress, warn: (message: string) => void): Source {
  const owner = { pool: new ConnectionPool(address), warn };
  return {
    request: (head, body, reply) => new Exchange(owner, head, body, reply).start(),
    webSocket: (head, messages, reply) => openWebSocket(owner, head, messages, reply),
    upgrade: (head, messages, reply) => void openUpgrade(owner, head, messages, reply),
    close: () => owner.pool.close(),
  };
}
