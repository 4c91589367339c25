import { CellError } from "../../../base/mod.ts";
import { type MulticastOptions, validateMulticast } from "./multicast_options.ts";
import { MulticastSender } from "./multicast_sender.ts";
import { sealingKeyOf, seekKeyOf } from "./token_derived_key.ts";
import { createQuestion, readAnswer } from "./seek_message.ts";

/** The delay before a multicast search for the cluster is first repeated. It doubles each time. */
const FIRST_GAP_MS = 250;

/** How a joining node looks for its cluster. */
export interface SeekOptions {
  /** The secret in the token. */
  readonly tokenSecret: Uint8Array;
  readonly multicast: Partial<MulticastOptions>;
  readonly timeoutMs: number;
}

/**
 * Asks the local network for the join address of a token's cluster, without revealing the token. Returns the HOST:PORT
 * addresses of the first node that answers, or none after the timeout. The caller must still verify the cluster against
 * the token. Throws UNAVAILABLE if this machine cannot send multicast.
 */
export async function seekCluster({ tokenSecret, multicast, timeoutMs }: SeekOptions): Promise<string[]> {
  const key = sealingKeyOf(seekKeyOf(tokenSecret));
  const question = createQuestion();
  const found = Promise.withResolvers<string[]>();
  const sender = await MulticastSender.open(validateMulticast(multicast), (datagram) => {
    const text = key.open(datagram);
    const addresses = text === undefined ? undefined : readAnswer(text, question.challenge);
    if (addresses !== undefined) found.resolve(addresses);
  }).catch((error: Error) => {
    throw noMulticast(error.message, error);
  });
  let timer: ReturnType<typeof setTimeout> | undefined;
  const end = setTimeout(() => found.resolve([]), timeoutMs);
  const ask = (gapMs: number) => {
    if (sender.send(key.seal(question.text)) === 0) return found.reject(noMulticast(sender.problem));
    timer = setTimeout(() => ask(gapMs * 2), gapMs);
  };
  try {
    ask(FIRST_GAP_MS);
    return await found.promise;
  } finally {
    clearTimeout(end);
    clearTimeout(timer);
    sender.close();
  }
}

function noMulticast(problem: string | undefined, cause?: unknown): CellError {
  return new CellError(
    "UNAVAILABLE",
    `looking for the cluster on the local network: this machine cannot send multicast (${problem}). Give the address of a ` +
      "node of the cluster instead.",
    { cause },
  );
}
