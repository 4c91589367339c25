import { afterAll, expect, test } from "bun:test";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { seededRandom } from "../../base/mod.ts";
import { DnsZone } from "./dns_zone.ts";
import { listed } from "./testing/cluster_states.ts";
import { headerOf, queryBytes } from "./testing/dns_queries.ts";
import {
  DATAGRAMS_PER_TURN,
  DNS_CONNECTIONS_MAX,
  framed,
  listenDns,
  QUERY_BYTES_MAX,
  TYPE,
} from "../../net/dns/mod.ts";

const host = "127.0.0.1";
const nodes = Array.from({ length: 100 }, (_, index) => ({ name: `node-${index}`, runs: ["hello"] }));
const zone = new DnsZone(listed(nodes), 1, seededRandom(1));
const listener = await listenDns({ host, port: 0 }, (question) => zone.answer(question));
afterAll(() => listener.close());

const NODE_QUERY = queryBytes("node-1.node.cell", TYPE.A);
const srvQuery = (payloadBytes?: number): Buffer => queryBytes("hello.service.cell", TYPE.SRV, payloadBytes);

/** The first reply to any of the datagrams. */
async function overUdp(...datagrams: Uint8Array[]): Promise<Buffer> {
  const socket = createSocket("udp4").bind(0, host);
  try {
    for (const datagram of datagrams) socket.send(datagram, listener.port, host);
    return (await once(socket, "message"))[0];
  } finally {
    socket.close();
  }
}

async function connected(): Promise<Socket> {
  const socket = connect({ host, port: listener.port, noDelay: true }).on("error", () => {});
  await once(socket, "connect");
  return socket;
}

/** The replies that come until the connection closes. */
async function repliesOf(socket: Socket): Promise<Buffer[]> {
  const chunks: Buffer[] = [];
  await new Promise((resolve) => socket.on("data", (chunk: Buffer) => chunks.push(chunk)).on("close", resolve));
  const replies: Buffer[] = [];
  for (let rest = Buffer.concat(chunks); rest.length > 0; rest = rest.subarray(2 + rest.readUInt16BE(0))) {
    replies.push(rest.subarray(2, 2 + rest.readUInt16BE(0)));
  }
  return replies;
}

test("a datagram has the size that its client takes", async () => {
  const plain = await overUdp(srvQuery());
  const edns = await overUdp(srvQuery(1232));
  const large = await overUdp(srvQuery(8192));
  expect(plain.length).toBeLessThanOrEqual(512);
  expect(edns.length).toBeWithin(513, 1233);
  expect([plain, edns, large].map((reply) => headerOf(reply).isTruncated)).toEqual([true, true, false]);
});

test("datagrams that are no queries get no reply", async () => {
  const reply = await overUdp(Buffer.of(1), Buffer.alloc(12, 0xff), Buffer.alloc(QUERY_BYTES_MAX + 1), NODE_QUERY);
  expect(headerOf(reply)).toMatchObject({ rcode: 0, answers: 1 });
});

test("a client that has left before its reply costs the next client nothing", async () => {
  for (let round = 0; round < 5; round++) {
    const leaving = await Bun.udpSocket({ hostname: host, port: 0 });
    leaving.send(NODE_QUERY, listener.port, host);
    leaving.close();
    expect(headerOf(await overUdp(NODE_QUERY)).answers).toBe(1);
  }
});

test("a client that never lets the socket run empty does not keep other work waiting", async () => {
  const flooding = await Bun.udpSocket({ hostname: host, port: 0 });
  const otherWork = Promise.withResolvers<number>();
  let answered = 0;
  const flooded = await listenDns({ host, port: 0 }, () => {
    if (answered++ === 0) setImmediate(() => otherWork.resolve(answered));
    if (answered < 10 * DATAGRAMS_PER_TURN) flooding.send(NODE_QUERY, flooded.port, host);
    return { rcode: 0 };
  });
  flooding.send(NODE_QUERY, flooded.port, host);
  expect(await otherWork.promise).toBeLessThan(2 * DATAGRAMS_PER_TURN);
  await flooded.close();
  flooding.close();
});

test("a client that asks again the moment it is answered loses no query", async () => {
  const asking = await Bun.udpSocket({ hostname: host, port: 0 });
  const allAnswered = Promise.withResolvers<number>();
  let answered = 0;
  const asked = await listenDns({ host, port: 0 }, () => {
    if (++answered === 3 * DATAGRAMS_PER_TURN) allAnswered.resolve(answered);
    else asking.send(NODE_QUERY, asked.port, host);
    return { rcode: 0 };
  });
  asking.send(NODE_QUERY, asked.port, host);
  expect(await allAnswered.promise).toBe(3 * DATAGRAMS_PER_TURN);
  await asked.close();
  asking.close();
});

test("TCP answers queries that come in pieces and in bulk, also after the client's end", async () => {
  const socket = await connected();
  const replies = repliesOf(socket);
  for (const byte of framed(srvQuery())) await new Promise((resolve) => socket.write(Buffer.of(byte), resolve));
  socket.end(Buffer.concat(Array(500).fill(framed(NODE_QUERY))));
  expect((await replies).map((reply) => headerOf(reply).answers)).toEqual([100, ...Array(500).fill(1)]);
});

test("a client that reads late gets all its replies, and others are answered meanwhile", async () => {
  const socket = (await connected()).pause();
  socket.end(Buffer.concat(Array(800).fill(framed(srvQuery()))));
  expect(headerOf(await overUdp(NODE_QUERY)).answers).toBe(1);
  const replies = repliesOf(socket);
  socket.resume();
  expect(await replies).toHaveLength(800);
});

test.each([["too long", Buffer.of(0xff, 0xff)], ["empty", Buffer.of(0, 0)]])(
  "a message that is %s ends its connection",
  async (_, bytes) => {
    const socket = await connected();
    socket.write(bytes);
    expect(await repliesOf(socket)).toEqual([]);
  },
);

test("silent connections make room for one that asks", async () => {
  const silent: Socket[] = [];
  while (silent.length < DNS_CONNECTIONS_MAX) silent.push(await connected());
  const oldest = repliesOf(silent[0]!);
  const asking = await connected();
  expect(await repliesOf(asking.end(framed(NODE_QUERY)))).toHaveLength(1);
  expect(await oldest).toEqual([]);
  for (const socket of silent) socket.destroy();
});

test("a port that is taken for UDP alone is refused", async () => {
  const taken = await Bun.udpSocket({ hostname: host, port: 0 });
  const refusal = await listenDns({ host, port: taken.port }, () => ({ rcode: 0 })).catch((error: unknown) => error);
  taken.close();
  expect(refusal).toMatchObject({ code: "EADDRINUSE" });
});
