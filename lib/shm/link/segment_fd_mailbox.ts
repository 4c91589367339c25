import { dirname, join, relative } from "node:path";
import { DescriptorMailbox, postToMailbox } from "../../net/mod.ts";
import { Segment } from "../memory/mod.ts";
import type { MailedMemory } from "../transport_upgrade/mod.ts";

const NAME_BYTES = 8;

/** The server's side of a segment that travels by SCM_RIGHTS: a mailbox for one connection, from challenge to offer. */
export class SegmentMailbox {
  /** The mailbox's path from the folder of the server's socket. That folder has another path in a container. */
  readonly name: string;
  readonly #mailbox: DescriptorMailbox;

  /** Makes the mailbox in `folder`, or throws. `socket` is the path that clients connect to. */
  constructor(socket: string, folder: string) {
    const path = join(folder, `${crypto.getRandomValues(Buffer.alloc(NAME_BYTES)).toString("hex")}.mailbox`);
    this.name = relative(dirname(socket), path);
    this.#mailbox = new DescriptorMailbox(path);
  }

  /**
   * The segment that came with the client's proof; undefined when none did. Other processes can post letters, too, but they
   * do not know this connection's nonces. Throws what `Segment.receive` throws.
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
