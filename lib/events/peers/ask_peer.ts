import { answerWithin, CellError } from "../../base/mod.ts";
import type { EventTransport } from "../../cluster/mod.ts";
import { QUESTIONS, type Questions } from "./message_codecs.ts";

/** Asks a node whose answer the caller can do without. Undefined if it is unreachable, late, too old, or refuses. */
export async function askPeer<Name extends keyof Questions>(
  link: EventTransport,
  node: string,
  question: Name,
  argument: Questions[Name][0],
  timeoutMs: number,
): Promise<Questions[Name][1] | undefined> {
  const [argumentCodec, answerCodec] = QUESTIONS[question];
  const asking = link.ask(node, question, argumentCodec.encode(argument));
  try {
    const bytes = await answerWithin(asking, timeoutMs);
    return bytes && answerCodec.decode(bytes);
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}
