import { expect, test } from "bun:test";
import { dropDatagrams } from "../mod.ts";

/** The first byte of a packet: Initial, 0-RTT, Handshake, with a short header, and nothing of QUIC (RFC 9000, section 17). */
const FIRST_BYTES = [0xc3, 0xd3, 0xe3, 0x43, 0x03];

test.if(process.platform === "linux")(
  "the kernel drops what it is told to, keeps the rest, and stops when it is told",
  async () => {
    const heard: number[] = [];
    const socket = await Bun.udpSocket({
      hostname: "127.0.0.1",
      binaryType: "uint8array",
      socket: { data: (_, bytes) => void heard.push(bytes[0]!) },
    });
    const sender = await Bun.udpSocket({ hostname: "127.0.0.1" });
    const hears = async (expected: number[]) => {
      heard.length = 0;
      for (const byte of FIRST_BYTES) sender.send(Uint8Array.of(byte, 1, 2), socket.port, "127.0.0.1");
      // On loopback a datagram is there, or is not, when it has been sent.
      while (heard.length < expected.length) await new Promise((resolve) => setImmediate(resolve));
      expect(heard).toEqual(expected);
    };
    await hears(FIRST_BYTES);
    dropDatagrams(socket.port, "handshakes");
    await hears([0xe3, 0x43, 0x03]);
    dropDatagrams(socket.port, "all");
    await hears([]);
    dropDatagrams(socket.port, undefined);
    await hears(FIRST_BYTES);
    for (const each of [socket, sender]) each.close();
  },
);
