import { describe, expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { Notifier } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { until } from "../../../test/harness/until.ts";
import { DATAGRAM_BYTES_MAX, type DatagramOptions, type UdpKind } from "./datagram_socket.ts";
import { openDatagramSocket } from "./mod.ts";

const HOST = "127.0.0.1";

async function open(kind: UdpKind, options: Partial<DatagramOptions> = {}) {
  const heard: { text: string; port: number; host: string }[] = [];
  const notifier = new Notifier();
  const socket = await openDatagramSocket({
    host: HOST,
    port: 0,
    kind,
    onDatagram(datagram, port, host) {
      heard.push({ text: Buffer.from(datagram).toString(), port, host });
      notifier.notify();
    },
    ...options,
  });
  return {
    socket,
    heard,
    say: (text: string, port: number, host = HOST) => socket.send(Buffer.from(text), port, host),
    async texts(count: number): Promise<string[]> {
      while (heard.length < count) await notifier.after(notifier.count);
      return heard.map(({ text }) => text);
    },
    [Symbol.dispose]: () => socket.close(),
  };
}

async function canOpen(kind: UdpKind, host: string): Promise<boolean> {
  using opened = await open(kind, { host }).catch(() => undefined);
  return opened?.socket.kind === kind;
}

const hasIpv6 = await canOpen("runtime", "::1");

for (const kind of ["runtime", "uring"] as const) {
  describe.skipIf(!await canOpen(kind, HOST))(kind, () => {
    test("a datagram arrives with its sender", async () => {
      using one = await open(kind);
      using other = await open(kind);
      one.say("hello", other.socket.port);
      await other.texts(1);
      expect(other.heard).toEqual([{ text: "hello", port: one.socket.port, host: HOST }]);
    });

    test("joined and single datagrams arrive one by one, in order, through many rounds of the buffers", async () => {
      using one = await open(kind);
      using other = await open(kind);
      const sent: string[] = [];
      for (let round = 0; round < 30; round++) {
        for (let index = 0; index < 100; index++) {
          sent.push(`${sent.length}`.padEnd(index < 70 ? 20 : 20 + index, "."));
          one.say(sent.at(-1)!, other.socket.port);
        }
        await other.texts(sent.length);
      }
      expect(await other.texts(sent.length)).toEqual(sent);
    });

    test("a run that is too long for one send is split, and a datagram above the limit is dropped", async () => {
      using one = await open(kind);
      using other = await open(kind);
      one.say("x".repeat(DATAGRAM_BYTES_MAX + 1), other.socket.port);
      const sent = Array.from({ length: 18 }, (_, index) => `${index}`.padEnd(DATAGRAM_BYTES_MAX, "."));
      for (const text of sent) one.say(text, other.socket.port);
      expect(await other.texts(sent.length)).toEqual(sent);
    });

    test("a dead port and a wrong family cost other receivers nothing", async () => {
      using one = await open(kind);
      using other = await open(kind);
      const dead = await open(kind);
      dead.socket.close();
      expect(one.socket.sendNow(Buffer.from("x"), dead.socket.port, "::1")).toBe(false);
      for (const text of ["a", "b", "c"]) {
        one.say(text, dead.socket.port);
        one.say(text, dead.socket.port, "::1");
        one.say(text, other.socket.port);
      }
      expect(await other.texts(3)).toEqual(["a", "b", "c"]);
    });

    test("closing sends what waits and frees the port at once", async () => {
      using other = await open(kind);
      const one = await open(kind);
      const { port } = one.socket;
      await expect(open(kind, { port })).rejects.toMatchObject({ code: "EADDRINUSE" });
      one.say("goodbye", other.socket.port);
      one.socket.close();
      expect(one.socket.sendNow(Buffer.from("late"), other.socket.port, HOST)).toBe(false);
      using again = await open(kind, { port });
      expect([again.socket.port, await other.texts(1)]).toEqual([port, ["goodbye"]]);
    });

    test.skipIf(process.platform !== "linux")("closed sockets leave no descriptors", async () => {
      const count = () => readdirSync("/proc/self/fd").length;
      const before = count();
      for (let round = 0; round < 20; round++) (await open(kind)).socket.close();
      await until(() => count() <= before + 2, "the descriptors to be closed");
    });

    test.skipIf(!hasIpv6)("each family has its own socket at one port, or one socket hears both", async () => {
      using four = await open(kind, { host: "0.0.0.0" });
      const { port } = four.socket;
      using six = await open(kind, { host: "::", port, isIpv6Only: true });
      using both = await open(kind, { host: "::" });
      both.say("four", port);
      both.say("six", port, "::1");
      expect([await four.texts(1), await six.texts(1)]).toEqual([["four"], ["six"]]);
      four.say("back", both.socket.port);
      await both.texts(1);
      expect([six.heard[0]!.host, both.heard[0]!.host]).toEqual(["::1", "::ffff:127.0.0.1"]);
    });
  });
}

test("CELL_UDP names one of the two kinds", async () => {
  const before = process.env["CELL_UDP"];
  process.env["CELL_UDP"] = "epoll";
  const opening = openDatagramSocket({ host: HOST, port: 0, onDatagram() {} });
  process.env["CELL_UDP"] = before ?? "";
  expect((await rejection(opening)).message).toBe('CELL_UDP: expected runtime or uring, found "epoll"');
});
