// Many badly behaved clients of one gateway on loopback: node crowd_program.mjs PORT HOST KIND CONNECTIONS
// It prints "sent" when each has sent its bytes, and ends when the gateway has closed all connections.
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { connect as connectTls, createSecureContext } from "node:tls";

const [port, host, kind, connections] = process.argv.slice(2);
const [DATA, HEADERS, RST_STREAM, SETTINGS, PING] = [0, 1, 3, 4, 6];
const [END_STREAM, END_HEADERS] = [1, 4];
const STREAMS = 250;
const RESETS = 1000;
const LIFE_MS_MAX = 180_000;
const address = { host: "127.0.0.1", port: Number(port) };
const secureContext = createSecureContext();

function frame(type, flags, stream, payload) {
  const head = Buffer.of(0, 0, 0, type, flags, 0, 0, 0, 0);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

function request(stream, method, path, more = {}) {
  const literal = (text) => String.fromCharCode(text.length) + text;
  const fields = Object.entries({ ":method": method, ":scheme": "https", ":authority": host, ":path": path, ...more });
  const block = fields.map(([name, value]) => `\0${literal(name)}${literal(value)}`).join("");
  return frame(HEADERS, END_HEADERS | (method === "GET" ? END_STREAM : 0), stream, Buffer.from(block));
}

const streams = (count, framesOf) => Array.from({ length: count }, (_, index) => framesOf(2 * index + 1)).flat();
const framesOfKind = {
  idle: () => [],
  resets: () => streams(RESETS, (id) => [request(id, "GET", "/hold"), frame(RST_STREAM, 0, id, Buffer.of(0, 0, 0, 8))]),
  unread: () => streams(STREAMS, (id) => request(id, "GET", "/text?bytes=200000")),
  uploads: () =>
    streams(STREAMS, (id) => [
      request(id, "POST", "/echo", { "content-length": "60000" }),
      ...Array(3).fill(frame(DATA, 0, id, Buffer.alloc(16_000))),
    ]),
};
const opening = [Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(SETTINGS, 0, 0, Buffer.of())];
const bytes = Buffer.concat([...opening, ...framesOfKind[kind]?.() ?? [], frame(PING, 0, 0, Buffer.from("the end."))]);

/** Connects again if the gateway resets the connection: on a busy machine, a handshake may time out behind the crowd. */
async function connectSecurely() {
  const options = { servername: host, secureContext, rejectUnauthorized: false, ALPNProtocols: ["h2"] };
  for (;;) {
    const socket = connectTls({ ...address, ...options });
    try {
      await once(socket, "secureConnect");
      return socket;
    } catch (error) {
      if (error.code !== "ECONNRESET") throw error;
    }
  }
}

/** Resolves when the gateway has answered the final ping, or has closed the connection. */
async function speak() {
  const socket = await connectSecurely();
  socket.on("error", () => {}).write(bytes);
  // On a busy machine, the first connection would time out before the last one is open.
  setInterval(() => socket.write(frame(PING, 0, 0, Buffer.alloc(8))), 30_000).unref();
  await new Promise((resolve) =>
    socket.on("close", resolve).on("data", (data) => data.includes("the end.") && resolve())
  );
}

/** Sends nothing, or a ClientHello at one byte a second. */
async function stall(index) {
  const socket = connectTcp(address).resume();
  await once(socket, "connect");
  socket.on("error", () => {});
  if (index % 2 === 0) return;
  socket.write(Buffer.of(22, 3, 1, 2, 0, 1));
  setInterval(() => socket.write("\0"), 1000).unref();
}

setTimeout(() => process.exit(1), LIFE_MS_MAX).unref();
let opened = 0;
await Promise.all(Array.from({ length: 16 }, async () => {
  while (opened++ < Number(connections)) await (kind === "handshakes" ? stall(opened) : speak());
}));
console.log("sent");
