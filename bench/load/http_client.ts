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

const idle: Bun.Socket<Exchange>[] = await Promise.all(Array.from({ length: CONNECTIONS }, () =>
  Bun.connect<Exchange>({
    hostname: "127.0.0.1",
    port: Number(process.argv[2]),
    socket: {
      data(socket, bytes): void {
        const answer = socket.data.received += bytes.toString("latin1");
        if (!answer.includes("}")) return;
        idle.push(socket);
        socket.data.resolve(answer);
      },
    },
  })));

await answerWithCalls<string>({
  call: () =>
    new Promise((resolve) => {
      const socket = idle.pop()!;
      socket.data = { received: "", resolve };
      socket.write(REQUEST);
    }),
  check(answer): void {
    if (!answer.startsWith("HTTP/1.1 200") || !answer.includes("World")) throw new Error(`the answer was ${answer}`);
  },
});
process.exit();
