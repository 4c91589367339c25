import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type Hello, type ServerStats } from "../../rpc/mod.ts";

/** A worker that does not say who it is within this time blocks its event loop. */
export const PING_MS_MAX = 5 * SECOND;

/** What a worker says of itself. */
export interface Pong {
  readonly hello: Hello;
  /** Since it started. */
  readonly counts: {
    readonly calls: number;
    readonly errors: number;
    readonly inFlight: number;
    readonly unanswered: number | undefined;
  };
}

/** The calls that the worker at `socket` has answered, by caller too. Throws when nobody answers in time. */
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

/** Asks whoever listens at `socket` who it is and what it has answered. Throws when nobody answers in time. */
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
