import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type Hello, type RpcClient, type ServerStats } from "../../rpc/mod.ts";
import type { CallCounts } from "../core/mod.ts";

/** The timeout of a ping. A worker that exceeds it has a blocked event loop. */
export const PING_MS_MAX = 5 * SECOND;

/** A worker's answer to a ping. */
export interface Pong {
  readonly hello: Hello;
  /** The call counts since the worker started. */
  readonly counts: Required<CallCounts>;
}

/** Returns the call statistics of the worker at `socket`, including those by caller. Throws on a timeout. */
export function statsOf(socket: string): Promise<ServerStats> {
  return ask(socket, (client) => client.stats("totals"));
}

/** Returns the identity and call counts of the worker at `socket`. Throws on a timeout. */
export async function ping(socket: string): Promise<Pong> {
  const [hello, stats] = await ask(socket, (client) => Promise.all([client.hello(), client.stats()]));
  const { calls, errors, inFlight, unanswered } = stats;
  return { hello, counts: { calls, errors, inFlight, unanswered } };
}

async function ask<T>(socket: string, question: (client: RpcClient) => Promise<T>): Promise<T> {
  await using client = createClient(await dialUnix(socket));
  return await answerWithin(question(client), PING_MS_MAX, () => {
    throw new CellError("DEADLINE_EXCEEDED", `no answer from ${socket} within ${PING_MS_MAX} ms`);
  });
}
