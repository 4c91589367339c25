import { DEFAULT_TIMEOUT_MS, type RpcClient } from "../../rpc/mod.ts";
import { amended, hasReason, isSlowPath, pathTimeoutMs, toCellError, tooOldFor } from "../../base/mod.ts";
import type { PeerMethod } from "./peer_method.ts";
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
    const { params: { length }, since, windowBytes } = method;
    const optionsOf = (args: unknown[], { pathRttMs }: RpcClient) => {
      const timeoutMs = timeoutOf(method, pathRttMs);
      const signal = args[length] as AbortSignal | undefined;
      return {
        ...timeoutMs !== undefined && { timeoutMs },
        ...signal && { signal },
        ...windowBytes && { windowBytes },
      };
    };
    function fail(thrown: unknown): never {
      if (!hasReason(thrown, "no-method") || since === undefined) throw thrown;
      throw amended(toCellError(thrown), { message: `${node} ${tooOldFor(name)}, which needs version ${since}` });
    }
    async function* stream(...args: unknown[]): AsyncGenerator<unknown, void, void> {
      try {
        const client = await connect();
        yield* client.stream(name, args.slice(0, length), optionsOf(args, client));
      } catch (thrown) {
        fail(thrown);
      }
    }
    async function call(...args: unknown[]): Promise<unknown> {
      const client = await connect();
      const sentAtMs = performance.now();
      const answer = await client.call(name, args.slice(0, length), optionsOf(args, client)).catch(fail);
      onAnswer?.(method, performance.now() - sentAtMs);
      return answer;
    }
    return [name, method.resultStream ? stream : call];
  });
  return Object.fromEntries(calls) as PeerApi;
}

/** Returns how long the caller of `method` waits on a path with this round trip; undefined for the default. */
function timeoutOf(
  { timeoutMs, isLease, params, resultStream }: PeerMethod,
  rttMs: number | undefined,
): number | undefined {
  if (isLease || !isSlowPath(rttMs)) return timeoutMs;
  const hasStream = resultStream === true || params.some(({ stream }) => stream === true);
  if (timeoutMs === undefined && hasStream) return undefined;
  return pathTimeoutMs(timeoutMs ?? DEFAULT_TIMEOUT_MS, "call", rttMs);
}
