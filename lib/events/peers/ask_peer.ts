import { answerWithin, CellError, pathTimeoutMs } from "../../base/mod.ts";
import type { EventTransport } from "../../cluster/mod.ts";
import { QUESTIONS, type Questions } from "./message_codecs.ts";

/**
 * Sends a best-effort request to another node. Returns undefined if the node is unreachable, times out, or refuses.
 */
export async function askPeer<Name extends keyof Questions>(
  link: EventTransport,
  node: string,
  question: Name,
  argument: Questions[Name][0],
  timeoutMs: number,
): Promise<Questions[Name][1] | undefined> {
  try {
    const limitMs = pathTimeoutMs(timeoutMs, "answer", link.rttOf(node));
    return await answerWithin(requireAnswer(link, node, question, argument), limitMs);
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}

/**
 * Sends a request to another node's agent. Throws that agent's error, or UNIMPLEMENTED if it does not support the
 * request.
 */
export async function requireAnswer<Name extends keyof Questions>(
  link: EventTransport | undefined,
  node: string,
  question: Name,
  argument: Questions[Name][0],
): Promise<Questions[Name][1]> {
  if (link === undefined) throw new CellError("UNAVAILABLE", "the network of this node is off");
  const [argumentCodec, answerCodec] = QUESTIONS[question];
  return answerCodec.decode(await link.ask(node, question, argumentCodec.encode(argument)));
}
