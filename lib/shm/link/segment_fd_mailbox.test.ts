import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { closeSync, linkSync, mkdirSync, mkdtempSync, openSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { GrowableBuffer } from "../../base/mod.ts";
import { type Link, listenUnix, postToMailbox } from "../../net/mod.ts";
import { HEADER_BYTES } from "../../net/wire/mod.ts";
import { RING_BYTES_INITIAL } from "../memory/layout.ts";
import { dialLocal } from "./local_transport.ts";
import { LocalLink } from "./local_link.ts";
import { MemoryBudget } from "../memory/memory_budget.ts";
import { Poller } from "../polling/poller.ts";
import { Segment } from "../memory/segment.ts";
import { postSegment, SegmentMailbox } from "./segment_fd_mailbox.ts";
import { readUpgrade, writeUpgrade } from "../transport_upgrade/mod.ts";

const PROOF = new Uint8Array(32).fill(7);
const RING_BYTES = RING_BYTES_INITIAL;

let folder: string;
let own: string;
let socket: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  // Longer than a socket's address.
  own = join(folder, ".sandboxes", `hello@1.${"x".repeat(100)}`);
  mkdirSync(own, { recursive: true });
  socket = join(folder, "hello@1.sock");
});
afterEach(() => rmSync(folder, { recursive: true }));

function openMemfds(): number {
  return readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith("/memfd:cell");
    } catch {
      // The listing's own descriptor.
      return false;
    }
  }).length;
}

describe.skipIf(process.platform !== "linux")("a segment in a mailbox", () => {
  test("is the same memory on both sides, and one with another proof is closed unused", () => {
    const before = openMemfds();
    const mailbox = new SegmentMailbox(socket, own);
    const forged = Segment.create(RING_BYTES);
    const clients = Segment.create(RING_BYTES);
    postSegment(forged, socket, { mailbox: mailbox.name, proof: new Uint8Array(32) });
    postSegment(clients, socket, { mailbox: mailbox.name, proof: PROOF });
    const taken = mailbox.take(PROOF, RING_BYTES)!;
    clients.ring(0).words[0] = 42;
    expect(taken.ring(0).words[0]).toBe(42);
    expect(mailbox.take(PROOF, RING_BYTES)).toBeUndefined();
    mailbox.close();
    for (const segment of [forged, clients, taken]) segment.release();
    expect(readdirSync(own)).toEqual([]);
    expect(openMemfds()).toBe(before);
  });

  test("is refused when it is another kind of file, or of another size", () => {
    const mailbox = new SegmentMailbox(socket, own);
    const device = openSync("/dev/null", "r+");
    postToMailbox(join(folder, mailbox.name), { bytes: PROOF, descriptors: [device] });
    closeSync(device);
    expect(() => mailbox.take(PROOF, RING_BYTES)).toThrow("expected shared memory, found a file of type");
    const small = Segment.create(RING_BYTES);
    postSegment(small, socket, { mailbox: mailbox.name, proof: PROOF });
    expect(() => mailbox.take(PROOF, 2 * RING_BYTES)).toThrow(/expected \d+ bytes/);
    small.release();
    mailbox.close();
  });

  test("moves a connection whose server cannot see the client's process", async () => {
    const secret = (): Uint8Array => PROOF;
    const accepted: Link[] = [];
    const listener = await listenUnix(join(own, "sock"), {
      onLink: (link) => {
        Object.assign(link.peer, { pid: 0 });
        const server = { role: "server", budget: new MemoryBudget(), ownFolder: own } as const;
        accepted.push(new LocalLink(link, { ...server, secret, socket, poller: new Poller() }));
      },
    });
    linkSync(listener.path, socket);
    const client = await dialLocal(socket, { transport: "shm", secret });
    expect(client.transport).toBe("shm");
    expect(readdirSync(own)).toEqual(["sock"]);
    for (const link of [client, ...accepted]) link.destroy();
    await listener.close();
  });
});

test("a challenge cannot name a socket outside of the server's folder, or one that is no mailbox", () => {
  const read = (mailbox: string) => {
    const writer = new GrowableBuffer();
    writeUpgrade(writer, { step: "challenge", nonce: PROOF, proof: PROOF, ringBytesMax: RING_BYTES, mailbox });
    return readUpgrade(writer.written(), HEADER_BYTES);
  };
  const name = "0123456789abcdef.mailbox";
  for (const mailbox of [name, `.sandboxes/hello@1/${name}`]) expect(read(mailbox)).toMatchObject({ mailbox });
  for (const mailbox of [`../${name}`, `a/../../${name}`, `/${name}`, "nucleus.mailbox", "hello.sock", ""]) {
    expect(() => read(mailbox), mailbox).toThrow("expected a relative path");
  }
});
