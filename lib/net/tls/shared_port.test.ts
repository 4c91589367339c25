/** TLS and HTTP at one port of `listenOpen`. */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../test/harness/until.ts";
import { MIB } from "../../base/mod.ts";
import { createKeyPair } from "../identity/mod.ts";
import { dialTls } from "./dial_tls.ts";
import { listenOpen } from "./listen_open.ts";
import { bytePipe } from "./relay_byte_pipe.ts";

const BODY = crypto.getRandomValues(new Uint8Array(16 * MIB));

async function sharedPort(stack: AsyncDisposableStack): Promise<{ port: number; slots(): number }> {
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "port-")), (path) => rmSync(path, { recursive: true }));
  const path = join(folder, "http");
  stack.adopt(Bun.serve({ unix: path, fetch: () => new Response(BODY) }), (server) => server.stop(true));
  let slots = 0;
  const listener = await listenOpen({
    host: "127.0.0.1",
    port: 0,
    key: createKeyPair(),
    admit: () => (link) => stack.defer(() => link.destroy()),
    admitPlain() {
      slots++;
      return { path, slot: { [Symbol.dispose]: () => void slots-- } };
    },
  });
  stack.defer(() => listener.close());
  return { port: listener.port, slots: () => slots };
}

test("a large answer arrives whole, also if the server closes after it", async () => {
  await using stack = new AsyncDisposableStack();
  const { port, slots } = await sharedPort(stack);
  const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: "close" } });
  expect(Bun.hash(await response.bytes())).toBe(Bun.hash(BODY));
  await until(() => slots() === 0, "a free slot");
});

test.each(["GET / HTTP/1.1\r\nhost: a\r\n\r\n", "\0\0no protocol\r\n\r\n"])(
  "a client that sends %j and leaves gives its slot back",
  async (request) => {
    await using stack = new AsyncDisposableStack();
    const { port, slots } = await sharedPort(stack);
    const socket = connect(port, "127.0.0.1");
    socket.write(request);
    const [answer] = await socket.take(1).toArray() as [Buffer];
    expect(answer.toString("latin1")).toStartWith("HTTP/1.1 ");
    socket.destroy();
    await until(() => slots() === 0, "a free slot");
  },
);

test("a handshake whose first byte comes alone succeeds", async () => {
  await using stack = new AsyncDisposableStack();
  const { port } = await sharedPort(stack);
  const socket = stack.adopt(connect({ port, host: "127.0.0.1", noDelay: true }), (one) => void one.destroy());
  const pipe = bytePipe((outgoing) => {
    void (async () => {
      for await (const bytes of outgoing) {
        await new Promise((resolve) => socket.write(bytes.subarray(0, 1), resolve));
        // The port reads that byte before it accepts and answers this request.
        await fetch(`http://127.0.0.1:${port}/`, { method: "HEAD", keepalive: false }).catch(() => {});
        socket.write(bytes.subarray(1));
      }
    })();
    return socket;
  });
  const link = await dialTls({ host: "127.0.0.1", port, pipe, trust: { assertKey: () => {}, asksFor: "name" } });
  expect(link.peer.service).toBe("name");
  link.destroy();
});
