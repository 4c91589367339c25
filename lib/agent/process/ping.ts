import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type Hello, type ServerStats } from "../../rpc/mod.ts";

/** The timeout of a ping. A worker that exceeds it has a blocked event loop. */
export const PING_MS_MAX = 5 * SECOND;

/** A worker's answer to a ping. */
export interface Pong {
  readonly hello: Hello;
  /** The call counts since the worker started. */
  readonly counts: {
    readonly calls: number;
    readonly errors: number;
    readonly inFlight: number;
    readonly unanswered: number | undefined;
  };
}

/** Returns the call statistics of the worker at `socket`, including those by caller. Throws on a timeout. */
export async function statsOf(socket: string): Promise<ServerStats> {
  const client = createClient(await dialUnix(socket));
  try {
    return await answerWithin(client.stats("totals"), PING_MS_MAX, () => {
      throw silenceError(socket);
    });
  } finally {
    await client.close();
  }
}

/** Returns the identity and call counts of the worker at `socket`. Throws on a timeout. */
export async function ping(socket: string): Promise<Pong> {
  const link = await dialUnix(socket);
  const client = createClient(link);
  try {
    const answer = Promise.all([client.hello(), client.stats()]);
    const [hello, { calls, errors, inFlight, unanswered }] = await answerWithin(answer, PING_MS_MAX, () => {
      throw silenceError(socket);
    });
    return { hello, counts: { calls, errors, inFlight, unanswered } };
  } finally {
    await client.close();
  }
}

function silenceError(socket: string): CellError {
  return new CellError("DEADLINE_EXCEEDED", `no answer from ${socket} within ${PING_MS_MAX} ms`);
}
