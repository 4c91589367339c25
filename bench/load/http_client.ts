/**
 * Posts to /hello/greet at a port of loopback, over connections that stay open. It writes prepared bytes and parses nothing:
 * `fetch` would cost more than the server that is measured.
 */
import { answerWithCalls } from "./closed_loop.ts";

const BODY = '{"name":"World"}';
const REQUEST = Buffer.from(
  `POST /hello/greet HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${BODY.length}\r\n\r\n${BODY}`,
);
const CONNECTIONS = 64;

interface Exchange {
  received: string;
  resolve(answer: string): void;
}

const idle: Bun.Socket<Exchange | undefined>[] = [];

function connect(): Promise<Bun.Socket<Exchange | undefined>> {
  return Bun.connect<Exchange | undefined>({
    hostname: "127.0.0.1",
    port: Number(process.argv[2]),
    socket: {
      data(socket, bytes): void {
        const exchange = socket.data!;
        const answer = exchange.received += bytes.toString("latin1");
        // An error's answer need not be JSON.
        if (!answer.includes("}") && answer.startsWith("HTTP/1.1 200")) return;
        socket.data = undefined;
        idle.push(socket);
        exchange.resolve(answer);
      },
      // workerd closes a connection that seems idle, also when it has stalled itself.
      close(socket): void {
        if (socket.data !== undefined) send(socket.data.resolve);
        else if (idle.includes(socket)) idle.splice(idle.indexOf(socket), 1);
      },
    },
  });
}

function send(resolve: Exchange["resolve"], socket = idle.pop()): void {
  if (socket === undefined) return void connect().then((opened) => send(resolve, opened));
  socket.data = { received: "", resolve };
  socket.write(REQUEST);
}

idle.push(...await Promise.all(Array.from({ length: CONNECTIONS }, connect)));

await answerWithCalls<string>({
  call: () => new Promise((resolve) => send(resolve)),
  check(answer): void {
    if (!answer.startsWith("HTTP/1.1 200") || !answer.includes("World")) throw new Error(`the answer was ${answer}`);
  },
});
process.exit();
