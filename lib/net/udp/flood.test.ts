import { expect, test } from "bun:test";
import { Flood } from "../testing/handshake_flood.ts";

/** What it costs to deal with a datagram: more than it costs to send one. */
const WORK_MS = 0.2;

test("timers fire while datagrams come faster than they are dealt with", async () => {
  let heard = 0;
  let isHeardAgain = false;
  const socket = await Bun.udpSocket({
    hostname: "127.0.0.1",
    socket: {
      data(_, datagram) {
        heard++;
        isHeardAgain ||= datagram.toString() === "later";
        for (const endMs = performance.now() + WORK_MS; performance.now() < endMs;);
      },
    },
  });
  const sender = await Bun.udpSocket({ hostname: "127.0.0.1" });
  using flood = new Flood(socket.port);
  while (heard === 0) await Bun.sleep(1);
  for (let fired = 0; fired < 5; fired++) await Bun.sleep(1);
  expect(flood.isOver).toBe(false);
  flood[Symbol.dispose]();
  while (!isHeardAgain) {
    sender.send("later", socket.port, "127.0.0.1");
    await Bun.sleep(1);
  }
  for (const each of [socket, sender]) each.close();
});
