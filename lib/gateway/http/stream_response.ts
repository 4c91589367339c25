import { answerWithin, type CellError, jsonText, SECOND, toCellError } from "../../base/mod.ts";
import { errorBody, JSON_HEADERS } from "../http_mapping/mod.ts";
import type { StreamingCall } from "./call_steps.ts";

/**
 * The heartbeat interval of an idle stream. It keeps proxies from closing the stream, and detects a client that has
 * left.
 */
export const HEARTBEAT_MS = 15 * SECOND;
/**
 * How long the HTTP status waits for the first item, so that a call that fails at once gets the status of its error.
 */
const STATUS_WAIT_MS = 1 * SECOND;
/** The id of the last event. EventSource sends it back when it reconnects. */
export const END_ID = "end";

/** How the results of a call are written. */
export interface StreamFormat {
  readonly type: string;
  /** The text to send first, since the runtime sends the headers only with the first bytes. */
  readonly opening: string;
  readonly heartbeat: string;
  readonly end: string;
  item(json: string): string;
  failure(error: CellError): string;
}

/**
 * The stream format with one JSON value per line. Its heartbeat is a space before the next value, since many readers
 * fail on an empty line.
 */
export const JSON_LINES: StreamFormat = {
  type: "application/x-ndjson",
  opening: "",
  heartbeat: " ",
  end: "",
  item: (json) => `${json}\n`,
  failure: (error) => `${jsonText({ error: errorBody(error) })}\n`,
};

/**
 * Returns the format for server-sent events. The opening id makes a reconnect recognizable. An interrupted idempotent
 * call sends no end event, so the client retries it.
 */
export function serverSentEvents(isIdempotent: boolean): StreamFormat {
  const end = `id: ${END_ID}\nevent: end\ndata: null\n\n`;
  return {
    type: "text/event-stream",
    opening: "id: open\n\n",
    heartbeat: ": waiting\n\n",
    end,
    item: (json) => `data: ${json}\n\n`,
    failure: (error) =>
      `event: error\ndata: ${jsonText(errorBody(error))}\n\n${isIdempotent && error.code === "UNAVAILABLE" ? "" : end}`,
  };
}

/** The answer that carries a call's results. The call is asked for an item only when the client has taken the one before. */
export async function streamResponse(
  call: StreamingCall,
  format: StreamFormat,
  heartbeatMs: number = HEARTBEAT_MS,
): Promise<Response> {
  let first: Promise<string | undefined> | undefined = call.next();
  const isSilent = await answerWithin(first.then(() => false), STATUS_WAIT_MS, () => true);
  let heartbeat: ReturnType<typeof setInterval> | undefined;
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>({
    start(controller): void {
      const opening = format.opening || (isSilent ? format.heartbeat : "");
      if (opening !== "") controller.enqueue(Buffer.from(opening));
    },
    async pull(controller): Promise<void> {
      // Start the heartbeat only at the first read. A response that is never sent is neither read nor cancelled, so its
      // timer would leak.
      heartbeat ??= setInterval(() => {
        if (controller.desiredSize! >= 0) controller.enqueue(Buffer.from(format.heartbeat));
      }, heartbeatMs);
      const next = first ?? call.next();
      first = undefined;
      const [text, isLast] = await next.then(
        (json) => json === undefined ? [format.end, true] as const : [format.item(json), false] as const,
        (error: unknown) => [format.failure(toCellError(error)), true] as const,
      );
      if (isCancelled) return;
      if (text !== "") controller.enqueue(Buffer.from(text));
      if (!isLast) return;
      clearInterval(heartbeat);
      controller.close();
    },
    cancel(): void {
      isCancelled = true;
      clearInterval(heartbeat);
      call.cancel();
    },
  }, { highWaterMark: 0 });
  // X-Accel-Buffering keeps nginx from buffering the items.
  return new Response(body, { headers: { ...JSON_HEADERS, "Content-Type": format.type, "X-Accel-Buffering": "no" } });
}
