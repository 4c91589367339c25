/**
 * A program: the internet between some sites. It makes a TUN device for each site, and passes IPv4 packets between them after
 * half of the round trip. With two sites, each gets all packets of the other. With more, site N has the address 10.43.0.(N+1).
 * The arguments are the matrix of round trips and a `LineQuality`, as JSON. It says "ready" when the devices exist, and ends with
 * its stdin.
 */
import { openSync, readSync, writeSync } from "node:fs";
import { openLibrary } from "../../lib/host/sys/ffi/open_library.ts";
import type { LineQuality } from "./delay_relay.ts";

const TUNSETIFF = 0x400454ca;
/** IFF_TUN and IFF_NO_PI: bare IP packets. They stand after the 16 bytes of the name in `struct ifreq`. */
const TUN_FLAGS = 0x1001;
const POLLIN = 1;
/** Where an IPv4 header has the last byte of the destination. */
const DESTINATION_AT = 19;
/** A line drops a packet that would wait longer for its turn, as a router with a full buffer does. */
const QUEUE_MS_MAX = 30;

const libc = openLibrary<{
  ioctl(descriptor: number, request: number, argument: Uint8Array): number;
  poll(descriptors: Int32Array, count: number, timeoutMs: number): number;
}>(["libc.so.6", "libc.so"], {
  ioctl: { args: ["int", "u64", "ptr"], returns: "int" },
  poll: { args: ["ptr", "u64", "int"], returns: "int" },
});

function openDevice(name: string): number {
  const descriptor = openSync("/dev/net/tun", "r+");
  const request = Buffer.alloc(40);
  request.write(name);
  request.writeUInt16LE(TUN_FLAGS, 16);
  if (libc.ioctl(descriptor, TUNSETIFF, request) < 0) throw new Error(`making ${name}: errno ${libc.errno()}`);
  return descriptor;
}

/** The packets on their way from one site to another. */
class Line {
  readonly #underWay: { dueMs: number; packet: Uint8Array }[] = [];
  /** When the last packet will have been put on the line. */
  #freeAtMs = 0;

  constructor(private readonly device: number, private readonly delayMs: number) {}

  get dueMs(): number {
    return this.#underWay[0]?.dueMs ?? Infinity;
  }

  take(packet: Uint8Array): void {
    const nowMs = performance.now();
    if (Math.random() < loss || this.#freeAtMs - nowMs > QUEUE_MS_MAX) return;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + packet.length * 8_000 / bitsPerSecond;
    this.#underWay.push({ dueMs: this.#freeAtMs + this.delayMs, packet });
  }

  deliver(): void {
    while (this.dueMs <= performance.now()) writeSync(this.device, this.#underWay.shift()!.packet);
  }
}

const rttsMs = JSON.parse(process.argv[2]!) as number[][];
const { loss = 0, bitsPerSecond = Infinity } = JSON.parse(process.argv[3]!) as LineQuality;
const devices = rttsMs.map((_, site) => openDevice(`site${site}`));
const lines = rttsMs.map((row) => row.map((rttMs, to) => new Line(devices[to]!, rttMs / 2)));
const allLines = lines.flat();
const polled = Int32Array.from([...devices, 0].flatMap((descriptor) => [descriptor, POLLIN]));
const isReady = (index: number): boolean => polled[2 * index + 1]! >> 16 !== 0;
const buffer = new Uint8Array(2048);
writeSync(1, "ready\n");

for (;;) {
  const waitMs = Math.min(...allLines.map(({ dueMs }) => dueMs)) - performance.now();
  libc.poll(polled, devices.length + 1, waitMs === Infinity ? -1 : Math.max(0, Math.ceil(waitMs)));
  if (isReady(devices.length)) break;
  devices.forEach((device, from) => {
    if (!isReady(from)) return;
    const packet = buffer.slice(0, readSync(device, buffer));
    const to = devices.length === 2 ? 1 - from : packet[DESTINATION_AT]! - 1;
    if (packet[0]! >> 4 === 4) lines[from]![to]?.take(packet);
  });
  for (const line of allLines) line.deliver();
}
