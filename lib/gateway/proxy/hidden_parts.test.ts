import { describe, expect, test } from "bun:test";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { skipsWithout } from "../../base/testing/mod.ts";
import type { HeldClient } from "../../service/tcp/mod.ts";
import { holdClient } from "./hidden_parts.ts";

const HEAD = "GET /go?a HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: a\r\nUpgrade: b\r\n\r\n";

/** Sends `text` to a server that holds the first request's connection, and answers it at `answer`. */
async function hold(text: string, hostname = "127.0.0.1") {
  const held = Promise.withResolvers<HeldClient | string>();
  const answered = Promise.withResolvers<Response>();
  const server = Bun.serve({
    hostname,
    port: 0,
    fetch(request, server) {
      if (!request.headers.has("upgrade")) return new Response("next");
      held.resolve(holdClient(request, server, 0));
      return answered.promise;
    },
  });
  const socket = connect(server.port!, "127.0.0.1").on("error", () => {});
  socket.write(text);
  return {
    client: await held.promise as HeldClient,
    server,
    socket,
    answer: answered.resolve,
    /** Resolves when the server has had its turn to read, which a request on another connection proves. */
    async write(more: string): Promise<void> {
      await new Promise((resolve) => socket.write(more, resolve));
      await (await fetch(`http://127.0.0.1:${server.port}`)).text();
    },
    [Symbol.dispose]: () => void (socket.destroy(), server.stop(true)),
  };
}

async function textOf(socket: Socket): Promise<string> {
  return (await Array.fromAsync(socket)).join("");
}

describe.skipIf(process.platform !== "linux" && skipsWithout("Linux"))("a held connection", () => {
  test.each(["127.0.0.1", "::ffff:127.0.0.1"])(
    "at %s keeps early bytes, and gets nothing from the server",
    async (host) => {
      using held = await hold(HEAD, host);
      await held.write("early");
      const { socket, input } = held.client.take();
      held.answer(new Response("from the server"));
      await held.write(" late");
      held.socket.end();
      socket.end((await Array.fromAsync(input)).join(""));
      expect(await textOf(held.socket)).toBe("early late");
    },
  );

  test("leaves the server no connection, which it would poll for ever", async () => {
    using held = await hold(HEAD);
    held.client.take().socket.destroy();
    held.answer(new Response(null, { status: 101 }));
    await held.server.stop();
  });

  test("goes on with HTTP after a refusal", async () => {
    using held = await hold(HEAD);
    await held.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    held.client[Symbol.dispose]();
    held.answer(new Response("refused"));
    expect(await textOf(held.socket)).toMatch(/refused.*next$/s);
  });

  test("is no tunnel if the server has swallowed a byte", async () => {
    using held = await hold(`${HEAD}x`);
    expect(String(held.client)).toContain("further bytes");
  });

  test("cannot be taken after its client has left", async () => {
    using held = await hold(HEAD);
    await once(held.socket.end().resume(), "close");
    expect(() => held.client.take()).toThrow("has left");
  });
});
