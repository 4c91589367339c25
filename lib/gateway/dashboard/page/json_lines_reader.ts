import type { Outage } from "./page_state.ts";

const RETRY_MS = 1000;

/** The reader of a stream. */
export interface Listener<Line> {
  /** `isFirst` is true for the first line of each connection. */
  onLine(line: Line, isFirst: boolean): void;
  onOutage(outage: Outage): void;
}

/** The request that opens a stream. */
export interface StreamRequest {
  readonly url: string;
  readonly token: string | undefined;
  /** A connection without a line for this long is dead: a machine that loses power closes nothing. */
  readonly silentMs: number;
}

/** Follows a stream of JSON lines, and reconnects unless the token was refused. Returns a function that stops it. */
export function followLines<Line>(request: StreamRequest, listener: Listener<Line>): () => void {
  const stopping = new AbortController();
  void (async () => {
    while (!stopping.signal.aborted) {
      const outage = await read(request, listener, stopping.signal)
        .catch((): Outage => ({ status: undefined, message: "The gateway does not answer." }));
      if (stopping.signal.aborted) return;
      listener.onOutage(outage);
      if (outage.status === 401 || outage.status === 403) return;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  })();
  return () => stopping.abort();
}

/** The lines that each chunk of a body completes. */
export async function* linesOf(response: Response): AsyncGenerator<string[], void, void> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop()!;
    yield lines;
  }
}

async function read<Line>(
  { url, token, silentMs }: StreamRequest,
  listener: Listener<Line>,
  stopping: AbortSignal,
): Promise<Outage> {
  const giveUp = new AbortController();
  let timer = setTimeout(() => giveUp.abort(), silentMs);
  try {
    const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` };
    const response = await fetch(url, { headers, signal: AbortSignal.any([stopping, giveUp.signal]) });
    if (!response.ok) {
      const { message = `The gateway answers ${response.status}.` } = await response.json().catch(() => ({}));
      return { status: response.status, message: String(message) };
    }
    let isFirst = true;
    for await (const lines of linesOf(response)) {
      clearTimeout(timer);
      timer = setTimeout(() => giveUp.abort(), silentMs);
      for (const line of lines) {
        listener.onLine(JSON.parse(line) as Line, isFirst);
        isFirst = false;
      }
    }
    return { status: undefined, message: "The gateway has closed the connection." };
  } finally {
    clearTimeout(timer);
    giveUp.abort();
  }
}
