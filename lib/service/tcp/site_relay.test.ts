import { afterEach, expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { connectToPort } from "./mod.ts";
import { relayToSite } from "./site_relay.ts";
import { received } from "./socket_streams.ts";

const REST = "/ HTTP/1.1\r\nHost: a\r\n";
let unix: string;
let stop: () => void;
eachInFolder((folder) => void (unix = join(folder, "http")));
afterEach(() => stop());

/** Connects to a site that answers only after the relay has seen the end of the client's bytes. */
async function connectToSite(onRequest: (request: Request) => Promise<unknown>): Promise<Socket> {
  const ended = Promise.withResolvers<void>();
  const site = Bun.serve({
    unix,
    async fetch(request) {
      await Promise.allSettled([onRequest(request), ended.promise]);
      return new Response(Bun.file(import.meta.path).slice(0, "import".length).stream());
    },
  });
  const relay = createServer({ allowHalfOpen: true }, (socket) => {
    void relayToSite(socket.once("end", ended.resolve), received(socket), unix);
  });
  await once(relay.listen({ host: "127.0.0.1", port: 0 }), "listening");
  stop = () => void (relay.close(), site.stop(true));
  return connectToPort((relay.address() as AddressInfo).port, undefined);
}

test.each([
  ["GET / HTTP/1.0\r\n\r\n", 1],
  [`GET ${REST}\r\nHEAD ${REST}\r\nGET ${REST}\r\n`, 2],
  [`POST ${REST}Expect: 100-continue\r\nContent-Length: 2\r\n\r\nab`, 1],
  [`POST ${REST}Content-Length: 3\r\n\r\nab`, 0],
])("a client that half-closes after %j gets %d bodies, and then the end", async (text, bodies) => {
  const socket = await connectToSite((request) => request.text());
  const answers = Buffer.concat(await Array.fromAsync(received(socket.end(text)))).toString();
  expect(answers.split("import").length - 1).toBe(bodies);
});

test.skipIf(process.platform !== "linux")("a client that hangs up cancels its request", async () => {
  const cancelled = Promise.withResolvers<boolean>();
  const socket = await connectToSite(async ({ signal }) => {
    socket.destroy();
    await once(signal, "abort");
    cancelled.resolve(signal.aborted);
  });
  socket.write(`GET ${REST}\r\n`);
  expect(await cancelled.promise).toBe(true);
});
