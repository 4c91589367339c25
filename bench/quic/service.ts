/**
 * The servers of the QUIC cases, in one process: a service with calls and a stream, over QUIC, TLS and a Unix socket; and the
 * floors, an echo of datagrams and one of a bare stream of the runtime. `bun service.ts FOLDER HOST`; says its ports on stdout.
 */
import { join } from "node:path";
import { type Link, listenUnix } from "../../lib/net/mod.ts";
import { listenQuic } from "../../lib/net/quic/mod.ts";
import { DEFAULT_QUIC_OPTIONS } from "../../lib/net/quic/quic_options.ts";
import { loadQuic, type QuicStream } from "../../lib/net/quic/runtime_bindings.ts";
import { listenOptions, SOCKET_OPTIONS } from "../../lib/net/quic/session_options.ts";
import { listenTls } from "../../lib/net/tls/mod.ts";
import { createServer } from "../../lib/rpc/mod.ts";
import { SCHEMA } from "./schema.ts";
import { readSide } from "./credentials.ts";

const [folder = "", host = ""] = process.argv.slice(2);
const { credentials, trust } = readSide(folder, "server");
const server = createServer({
  schema: SCHEMA,
  instance: "hello",
  handlers: {
    greet: { fn: async (...args: unknown[]) => ({ greeting: `Hello, ${(args[0] as { name: string }).name}!` }) },
    echo: { fn: async (...args: unknown[]) => args[0] },
    count: { fn: (...args: unknown[]) => count(args[0] as number) },
  },
});

async function* count(to: number): AsyncGenerator<number> {
  for (let number = 0; number < to; number++) yield number;
}

async function echo(stream: QuicStream): Promise<void> {
  stream.onerror = () => {};
  for await (const batch of stream) for (const chunk of batch) stream.writer.writeSync(chunk);
}

const listening = { host, port: 0, credentials: () => credentials, trust, onLink: (link: Link) => server.accept(link) };
const quic = await listenQuic(listening);
const tls = await listenTls(listening);
await listenUnix(join(folder, "hello.sock"), { onLink: (link) => server.accept(link) });
const bare = await (await loadQuic()).listen((session) => {
  session.onerror = () => {};
  session.onstream = (stream) => void echo(stream).catch(() => {});
}, listenOptions({ address: `${host}:0`, ...SOCKET_OPTIONS }, credentials, DEFAULT_QUIC_OPTIONS));
const udp = await Bun.udpSocket({
  hostname: host,
  socket: { data: (socket, bytes, port, address) => void socket.send(bytes, port, address) },
});
console.log(JSON.stringify({ quic: quic.port, tls: tls.port, bare: bare.address!.port, udp: udp.port }));
