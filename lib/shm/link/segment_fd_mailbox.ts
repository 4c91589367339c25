import { dirname, join, relative } from "node:path";
import { DescriptorMailbox, postToMailbox } from "../../net/mod.ts";
import { Segment } from "../memory/mod.ts";
import type { MailedMemory } from "../transport_upgrade/mod.ts";

const NAME_BYTES = 8;

/**
 * Receives a client's shared memory descriptor by SCM_RIGHTS. The server keeps one mailbox per connection, from its
 * challenge until the client's offer.
 */
export class SegmentMailbox {
  /**
   * The mailbox's path relative to the folder of the server's socket, whose absolute path differs inside a container.
   */
  readonly name: string;
  readonly #mailbox: DescriptorMailbox;

  /** Makes the mailbox in `folder`, or throws. `socket` is the path that clients connect to. */
  constructor(socket: string, folder: string) {
    const path = join(folder, `${crypto.getRandomValues(Buffer.alloc(NAME_BYTES)).toString("hex")}.mailbox`);
    this.name = relative(dirname(socket), path);
    this.#mailbox = new DescriptorMailbox(path);
  }

  /**
   * Returns the segment that was sent together with the client's proof, if any. Other processes can also send to the
   * mailbox, but cannot compute this connection's proof. Throws like `Segment.receive`.
   */
  take(proof: Uint8Array, ringBytesMax: number): Segment | undefined {
    let segment: Segment | undefined;
    this.#mailbox.empty(({ bytes, descriptors: [fd] }) => {
      const isClients = bytes.length === proof.length && crypto.timingSafeEqual(bytes, proof);
      if (isClients && fd !== undefined) segment ??= Segment.receive(fd, ringBytesMax);
    });
    return segment;
  }

  close(): void {
    this.#mailbox.close();
  }
}

/** The client's side: posts a segment to the server that listens at `socket`. Throws when it does not arrive. */
export function postSegment({ handle }: Segment, socket: string, { mailbox, proof }: MailedMemory): void {
  if (!("fd" in handle)) return;
  const path = join(dirname(socket), mailbox);
  if (!postToMailbox(path, { bytes: proof, descriptors: [handle.fd] })) throw new Error(`${path} is full`);
}
