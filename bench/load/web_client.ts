/**
 * A program: the client of `services/web_app.ts` behind a port of loopback. The arguments are the port and the host to ask for.
 * Each line of stdin is a `WebRequest`, and gets a line of stdout.
 */
/** The name of an action, and its arguments. */
export type WebRequest = { [Name in keyof Actions]: [Name, ...Parameters<Actions[Name]>] }[keyof Actions];
/** What the client can do. */
export type Actions = typeof ACTIONS;

const PAGE_BYTES = 1024;
const CHUNK = crypto.getRandomValues(new Uint8Array(64 * 1024));
const ENDLESS_BYTES = 2 ** 40;
/** A transfer has so long to reach its pace before small requests are timed beside it. */
const SETTLE_MS = 1000;
const PAUSE_MS_MAX = 10;
const SOCKETS_AT_ONCE = 100;

const [port, host = ""] = process.argv.slice(2);
const sockets: WebSocket[] = [];
let movedBytes = 0;
let load: { isOver: boolean; requests: number; lost: number; loops: Promise<void>[] };

function send(path: string, init: RequestInit = {}): Promise<Response> {
  return fetch(`http://127.0.0.1:${port}${path}`, { ...init, headers: { host } });
}

async function page(path: string, init?: RequestInit): Promise<void> {
  const response = await send(path, init);
  const { length } = await response.bytes();
  if (response.status !== 200 || length !== PAGE_BYTES) throw new Error(`${path}: ${response.status}, ${length} bytes`);
}

async function download(bytes: number, signal: AbortSignal | null): Promise<void> {
  let left = bytes;
  for await (const { length } of (await send(`/down/${bytes}`, { signal })).body!) {
    left -= length;
    movedBytes += length;
  }
  if (left !== 0) throw new Error(`a download lacks ${left} bytes`);
}

async function upload(bytes: number, signal: AbortSignal | null): Promise<void> {
  let left = bytes;
  const pull = (controller: ReadableStreamDefaultController): void => {
    controller.enqueue(CHUNK);
    if ((left -= CHUNK.length) <= 0) controller.close();
  };
  const answer = await (await send("/up", { method: "POST", body: new ReadableStream({ pull }), signal })).text();
  if (answer !== `${bytes}`) throw new Error(`an upload of ${bytes} bytes got the answer ${answer}`);
}

async function timedMs(action: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await action();
  return performance.now() - startMs;
}

/** Resolves to whether the socket fires the event before it closes. */
function fires(socket: WebSocket, event: "onopen" | "onmessage"): Promise<boolean> {
  return new Promise((resolve) => {
    socket[event] = () => resolve(true);
    socket.onclose = () => resolve(false);
  });
}

const ACTIONS = {
  /** The milliseconds of one request. */
  once: (): Promise<number> => timedMs(() => page("/")),

  isAnswered: (): Promise<boolean> => page("/").then(() => true, () => false),

  /** The milliseconds of a download. */
  download: (bytes: number): Promise<number> => timedMs(() => download(bytes, null)),

  /** The milliseconds of an upload and a download at once. */
  transfer: (bytes: number): Promise<number> =>
    timedMs(() => Promise.all([upload(bytes, null), download(bytes, null)])),

  /** Times small requests, one after the other, beside endless transfers. */
  async beside(downloads: number, uploads: number, durationMs: number) {
    const stop = new AbortController();
    const transfers = [...Array(downloads).fill(download), ...Array(uploads).fill(upload)].map((one: typeof upload) =>
      one(ENDLESS_BYTES, stop.signal).catch((error) => stop.signal.aborted || Promise.reject(error))
    );
    await Bun.sleep(SETTLE_MS);
    const startMs = performance.now();
    const startBytes = movedBytes;
    const timesMs: number[] = [];
    while (performance.now() - startMs < durationMs) {
      timesMs.push(await ACTIONS.once());
      // Without a pause the requests would fall into step with the transfer's bursts.
      await Bun.sleep(Math.random() * PAUSE_MS_MAX);
    }
    const megabitsPerSecond = (movedBytes - startBytes) * 8 / 1000 / (performance.now() - startMs);
    stop.abort();
    await Promise.all(transfers);
    return { timesMs, megabitsPerSecond };
  },

  /** Opens WebSockets and leaves them open. The result is how many echo a message once all are open. */
  async openSockets(count: number): Promise<number> {
    await Promise.all(Array.from({ length: SOCKETS_AT_ONCE }, async () => {
      while (sockets.length < count) {
        sockets.push(new WebSocket(`ws://127.0.0.1:${port}/socket`, { headers: { host } }));
        await fires(sockets.at(-1)!, "onopen");
      }
    }));
    const open = sockets.filter(({ readyState }) => readyState === WebSocket.OPEN);
    const echoes = await Promise.all(open.map((socket) => (socket.send("hello"), fires(socket, "onmessage"))));
    return echoes.filter(Boolean).length;
  },

  /** Starts loops of requests that take 5 ms. Half of them post, which no proxy may repeat. */
  startLoad(connections: number): true {
    load = { isOver: false, requests: 0, lost: 0, loops: [] };
    load.loops = Array.from({ length: connections }, async (_, index) => {
      const init = index % 2 === 0 ? {} : { method: "POST", body: "order" };
      for (; !load.isOver; load.requests++) {
        await page("/slow", init).catch((error) => (load.lost++, console.error(error)));
      }
    });
    return true;
  },

  async stopLoad(): Promise<{ requests: number; lost: number }> {
    load.isOver = true;
    await Promise.all(load.loops);
    return { requests: load.requests, lost: load.lost };
  },
};

for await (const line of console) {
  if (line === "") break;
  const [name, ...args] = JSON.parse(line) as WebRequest;
  console.log(JSON.stringify(await (ACTIONS[name] as (...given: unknown[]) => unknown)(...args)));
}
process.exit();
