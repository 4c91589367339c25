/** The source of a stream's lines. It is disposed of when the stream ends. */
export interface LineSource extends Disposable {
  /** The next line; undefined for none this time. */
  next(): object | undefined;
  /** Whether the line that `next` has just given is the last. @default never */
  isDone?(): boolean;
}

/**
 * Returns a response that streams JSON lines: the first at once, then one every `everyMs`, until the source is done,
 * the client leaves or one of `endings` aborts. Lines are skipped while the client does not read.
 */
export function jsonLinesStream(source: LineSource, everyMs: number, endings: readonly AbortSignal[]): Response {
  const encoder = new TextEncoder();
  let end = (): void => {};
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      const close = (): void => {
        end();
        controller.close();
      };
      const send = (): void => {
        try {
          const line = (controller.desiredSize ?? 0) > 0 ? source.next() : undefined;
          if (line === undefined) return;
          controller.enqueue(encoder.encode(`${JSON.stringify(line)}\n`));
          if (source.isDone?.()) close();
        } catch (error) {
          end();
          controller.error(error);
        }
      };
      const timer = setInterval(send, everyMs);
      end = () => {
        end = () => {};
        clearInterval(timer);
        for (const ending of endings) ending.removeEventListener("abort", close);
        source[Symbol.dispose]();
      };
      for (const ending of endings) ending.addEventListener("abort", close);
      if (endings.some(({ aborted }) => aborted)) close();
      else send();
    },
    cancel: () => end(),
  });
  // nginx would otherwise hold lines back until its buffer is full.
  const headers = { "Content-Type": "application/x-ndjson", "Cache-Control": "no-store", "X-Accel-Buffering": "no" };
  return new Response(body, { headers });
}
