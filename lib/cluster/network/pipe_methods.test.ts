import { expect, test } from "bun:test";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import type { Link, Peer } from "../../net/mod.ts";
import { createClient, createServer, type RpcClient } from "../../rpc/mod.ts";
import type { Advertisement } from "../../service/agent_api/mod.ts";
import { until } from "../../../test/harness/until.ts";
import { agentPeer, PEER_SCHEMA, PeerHandlers } from "../peer_api/mod.ts";
import { NODE_RELAYS_MAX, NODE_TUNNELS_MAX, pipeMethods } from "./pipe_methods.ts";
import { PeerPool } from "../connections/peer_pool.ts";
import { RelayTable } from "../connections/relay_table.ts";
import { AdvertisementTable } from "../service_discovery/advertisement_table.ts";

const OTHER = "b".repeat(32);

/** A node's agent, and calls of it by whoever a test says. */
function world() {
  const accepted: Link[] = [];
  const advertisements = new AdvertisementTable(() => {});
  const pipes = pipeMethods({
    expectsTunnels: () => false,
    relayTable: new RelayTable(() => {}),
    node: { acceptAgent: (link) => accepted.push(link) },
    advertisements,
    instanceHost: "127.0.0.1",
    peers: new PeerPool(() => expect.unreachable()),
    nodePort: () => 0,
    peerOf: (node) => agentPeer("a".repeat(32), node, "pi"),
  });
  const all = new PeerHandlers();
  all.answer(pipes);
  const handlers = all.guarded({ isManager: () => true, nameOf: () => "pi" });
  const server = createServer({ schema: PEER_SCHEMA, handlers, instance: "nucleus" });
  const as = (peer: Peer): RpcClient => {
    const [there, here] = memoryLinks();
    Object.defineProperty(there, "peer", { value: peer });
    server.accept(there);
    return createClient(here, { schema: PEER_SCHEMA, service: "nucleus" });
  };
  const of = (service: string, node = OTHER): RpcClient =>
    as({ kind: "instance", cluster: "a".repeat(32), node, nodeName: "pi", service, instance: service, address: "" });
  return { accepted, advertisements, of };
}

/** Bytes that never come. */
async function* silence(): AsyncGenerator<Uint8Array, void, void> {
  await new Promise(() => {});
  yield new Uint8Array();
}

test("a connection is passed on only to a node that has a reverse tunnel here", async () => {
  const passed = world().of("hello").stream("pass", ["c".repeat(32), "hello@1", silence()]);
  await expect(passed.next()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

test("one node has no more tunnels than its share, another still gets one, and what ends makes room", async () => {
  const { of, accepted } = world();
  const greedy = of("nucleus");
  const open = Array.from({ length: NODE_TUNNELS_MAX }, () => greedy.stream("agent", [silence()]));
  for (const stream of open) stream.next().catch(() => {});
  await until(() => accepted.length === NODE_TUNNELS_MAX, "all tunnels to be open");
  await expect(greedy.stream("agent", [silence()]).next()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  of("nucleus", "c".repeat(32)).stream("agent", [silence()]).next().catch(() => {});
  await until(() => accepted.length === NODE_TUNNELS_MAX + 1, "the other node's tunnel to be open");
  await greedy.close();
  const again = of("nucleus");
  await until(async () => {
    const outcome = again.stream("agent", [silence()]).next().catch(() => {});
    await Promise.race([outcome, Bun.sleep(1)]);
    return accepted.length > NODE_TUNNELS_MAX + 1;
  }, "the seats of the connection that ended to be free");
});

test("bytes are relayed to what listens here, for any member's processes, each node within its share", async () => {
  const echo = createTcpServer((socket) => {
    socket.on("error", () => {});
    socket.pipe(socket);
  });
  await new Promise<void>((resolve) => echo.listen(0, "127.0.0.1", resolve));
  const { of, advertisements } = world();
  const { port } = echo.address() as AddressInfo;
  const offered = { service: "hello", instance: "hello@1", tlsPort: port, quicPort: 0 } as Advertisement;
  const takeBack = advertisements.add(offered);
  const command = of("cell");
  async function* said(): AsyncGenerator<Uint8Array, void, void> {
    yield new Uint8Array([1, 2, 3]);
    await new Promise(() => {});
  }
  const streams = Array.from({ length: NODE_RELAYS_MAX }, () => command.stream("relay", ["hello@1", said()]));
  const answers = await Promise.all(streams.map((stream) => stream.next()));
  expect(answers.every(({ value }) => Buffer.from(value as Uint8Array).equals(Buffer.from([1, 2, 3])))).toBe(true);
  await expect(command.stream("relay", ["hello@1", said()]).next()).rejects.toMatchObject({
    code: "RESOURCE_EXHAUSTED",
  });
  const other = of("cell", "c".repeat(32)).stream("relay", ["hello@1", said()]);
  expect((await other.next()).done).toBe(false);
  takeBack();
  const gone = of("cell", "d".repeat(32)).stream("relay", ["hello@1", said()]);
  await expect(gone.next()).rejects.toThrow("it does not listen on this node");
  await command.close();
  await other.return();
  echo.close();
});
