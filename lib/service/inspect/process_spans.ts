import { answerWithin, MS } from "../../base/mod.ts";
import { nameOwners, NUCLEUS } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { type RecordedSpan, SPAN_ID, SPAN_MESSAGE_MAX, SPANS_PER_PROCESS_MAX } from "../../rpc/recording/mod.ts";
import type { ProcessSpans, SpanCursors } from "../agent_api/mod.ts";

/** The timeout for each process. The spans of a slower one are fetched by the next reading. */
const ANSWER_MS_MAX = 700 * MS;
/** The maximum number of spans in one reading. The next reading returns the rest. */
const SPANS_PER_READING_MAX = 4096;
/** The longest name or code in a span. */
export const SPAN_TEXT_MAX = 128;
const KINDS: readonly RecordedSpan["kind"][] = ["request", "call", "handler", "publish", "event"];

/** Asks every live process of this machine for the spans after its cursor. */
export async function readSpans(cursors: SpanCursors): Promise<ProcessSpans[]> {
  const lastIds = new Map(Object.entries(cursors));
  const owners = nameOwners().filter(({ service }) => service !== NUCLEUS);
  let left = SPANS_PER_READING_MAX;
  return await Promise.all(owners.map(async ({ service, instance, socket }) => {
    // A process that starts or ends has no spans to give.
    const answer = await ask(socket, lastIds.get(instance)).catch(() => undefined);
    const spans = checkedSpans(answer).slice(0, left);
    left -= spans.length;
    return { service, instance, spans };
  }));
}

async function ask(socket: string, lastId: string | undefined): Promise<unknown> {
  await using client = createClient(await dialUnix(socket));
  return await answerWithin(client.spans(lastId), ANSWER_MS_MAX);
}

/** The well-formed spans in a process's answer. The process runs a user's code, so it may answer anything. */
export function checkedSpans(answer: unknown): RecordedSpan[] {
  if (!Array.isArray(answer)) return [];
  const isId = (id: unknown): boolean => typeof id === "string" && SPAN_ID.test(id);
  const isText = (text: unknown): boolean => typeof text === "string" && text.length <= SPAN_TEXT_MAX;
  const isTime = (ms: unknown): boolean => typeof ms === "number" && ms >= 0 && ms < 2 ** 48;
  return answer.slice(0, SPANS_PER_PROCESS_MAX).flatMap((span: RecordedSpan) => {
    const { id, parent, kind, service, name, isStream, startMs, durationMs, code, message, request } = { ...span };
    const isValid = isId(id) && (parent === null || isId(parent)) && KINDS.includes(kind) &&
      [service, name, code].every(isText) && [startMs, durationMs].every(isTime);
    if (!isValid) return [];
    const details = {
      ...typeof message === "string" && message.length <= SPAN_MESSAGE_MAX && { message },
      ...typeof request === "string" && isId(request) && { request },
    };
    return [{ id, parent, kind, service, name, isStream: isStream === true, startMs, durationMs, code, ...details }];
  });
}
