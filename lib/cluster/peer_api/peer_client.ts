import type { RpcClient } from "../../rpc/mod.ts";
import type { PeerMethod } from "./peer_methods.ts";
import { PEER_ROWS, type PeerApi } from "./peer_schema.ts";

/**
 * Returns a `PeerApi` that calls over the connection from `connect`. `onAnswer` receives each call's duration,
 * excluding the time to connect.
 */
export function peerClient(
  connect: () => Promise<RpcClient>,
  onAnswer?: (method: PeerMethod, tookMs: number) => void,
): PeerApi {
  const calls = PEER_ROWS.map(([name, method]) => {
    const { params: { length }, timeoutMs, windowBytes } = method;
    const optionsOf = (args: unknown[]) => {
      const signal = args[length] as AbortSignal | undefined;
      return {
        ...timeoutMs !== undefined && { timeoutMs },
        ...signal && { signal },
        ...windowBytes && { windowBytes },
      };
    };
    async function* stream(...args: unknown[]): AsyncGenerator<unknown, void, void> {
      yield* (await connect()).stream(name, args.slice(0, length), optionsOf(args));
    }
    async function call(...args: unknown[]): Promise<unknown> {
      const client = await connect();
      const sentAtMs = performance.now();
      const answer = await client.call(name, args.slice(0, length), optionsOf(args));
      onAnswer?.(method, performance.now() - sentAtMs);
      return answer;
    }
    return [name, method.resultStream ? stream : call];
  });
  return Object.fromEntries(calls) as PeerApi;
}
