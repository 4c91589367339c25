import type { RpcClient } from "../../rpc/mod.ts";
import { amended, CELL_VERSIONS, hasReason, toCellError, tooOldFor } from "../../base/mod.ts";
import type { PeerMethod } from "./peer_methods.ts";
import { PEER_ROWS, type PeerApi } from "./peer_schema.ts";

/**
 * Returns a `PeerApi` that calls `node` over the connection from `connect`. `onAnswer` receives each call's duration,
 * excluding the time to connect. A method that the node's agent lacks throws NOT_FOUND with the reason "no-method".
 */
export function peerClient(
  node: string,
  connect: () => Promise<RpcClient>,
  onAnswer?: (method: PeerMethod, tookMs: number) => void,
): PeerApi {
  const calls = PEER_ROWS.map(([name, method]) => {
    const { params: { length }, since, timeoutMs, windowBytes } = method;
    const optionsOf = (args: unknown[]) => {
      const signal = args[length] as AbortSignal | undefined;
      return {
        ...timeoutMs !== undefined && { timeoutMs },
        ...signal && { signal },
        ...windowBytes && { windowBytes },
      };
    };
    function fail(thrown: unknown): never {
      // An agent that lacks a method of the first version has that version too, so naming it would mislead.
      if (!hasReason(thrown, "no-method") || since === CELL_VERSIONS[0]) throw thrown;
      throw amended(toCellError(thrown), { message: `${node} ${tooOldFor(name)}, which needs version ${since}` });
    }
    async function* stream(...args: unknown[]): AsyncGenerator<unknown, void, void> {
      try {
        yield* (await connect()).stream(name, args.slice(0, length), optionsOf(args));
      } catch (thrown) {
        fail(thrown);
      }
    }
    async function call(...args: unknown[]): Promise<unknown> {
      const client = await connect();
      const sentAtMs = performance.now();
      const answer = await client.call(name, args.slice(0, length), optionsOf(args)).catch(fail);
      onAnswer?.(method, performance.now() - sentAtMs);
      return answer;
    }
    return [name, method.resultStream ? stream : call];
  });
  return Object.fromEntries(calls) as PeerApi;
}
