/** The application of the cases `web-*`. Cell calls its `fetch`; started by Bun, it is a program that listens at $PORT. */
const PAGE = "x".repeat(1024);
const CHUNK = crypto.getRandomValues(new Uint8Array(64 * 1024));
const SLOW_MS = 5;

function download(bytes: number): Response {
  let left = bytes;
  const pull = (controller: ReadableStreamDefaultController): void => {
    controller.enqueue(CHUNK);
    if ((left -= CHUNK.length) <= 0) controller.close();
  };
  return new Response(new ReadableStream({ pull }));
}

async function upload(request: Request): Promise<Response> {
  let bytes = 0;
  for await (const chunk of request.body!) bytes += chunk.length;
  return new Response(`${bytes}`);
}

export default {
  hostname: "127.0.0.1",
  development: false,
  idleTimeout: 0,
  maxRequestBodySize: Number.MAX_SAFE_INTEGER,
  fetch(request: Request, server: Bun.Server<undefined>): Response | Promise<Response> | undefined {
    const [, route, bytes] = request.url.slice(request.url.indexOf("/", "http://".length)).split("/");
    if (route === "down") return download(Number(bytes));
    if (route === "up") return upload(request);
    if (route === "slow") return Bun.sleep(SLOW_MS).then(() => new Response(PAGE));
    if (route === "socket" && server.upgrade(request)) return undefined;
    return new Response(PAGE);
  },
  websocket: { message: (socket: Bun.ServerWebSocket, message: string | Buffer): void => void socket.send(message) },
};
