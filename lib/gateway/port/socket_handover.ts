import { rmSync } from "node:fs";
import { join } from "node:path";
import { answerWithin, SECOND, succeeds } from "../../base/mod.ts";
import { type ListenAddress, runDirectory } from "../../host/home/mod.ts";
import { namesIfReadable, processEntry } from "../../host/sys/mod.ts";
import { ListeningSocket } from "../../host/sys/tcp_listeners/mod.ts";
import { DescriptorMailbox, dialUnix, type Listener, listenUnix, postToMailbox } from "../../net/mod.ts";

/** How long to wait for the old gateway to send its socket. */
const ANSWER_MS_MAX = 5 * SECOND;
/** The part of the KEY that stands for the protocol. Released gateways use the first two. */
const PROTOCOL_KEYS = { http: "false", https: "true", tcp: "tcp" } as const;

/**
 * Passes the socket of a public port between the gateways of one home.
 *
 * A process that has the socket listens at `run/.port-KEY.PID.offer`. Its successor opens a mailbox beside that file and connects.
 * The owner posts the socket to the mailbox and hangs up. A sandboxed service cannot create a mailbox in `run/`.
 */
export class SocketHandover {
  readonly #prefix: string;

  constructor(private readonly address: ListenAddress, protocol: keyof typeof PROTOCOL_KEYS) {
    this.#prefix = `.port-${Bun.hash([address.host, address.port, PROTOCOL_KEYS[protocol]].join()).toString(16)}.`;
  }

  /** The socket, if a process offers it. Removes the files of processes that have crashed. */
  async request(): Promise<ListeningSocket | undefined> {
    let socket: ListeningSocket | undefined;
    for (const name of namesIfReadable(runDirectory()).filter((one) => one.startsWith(this.#prefix))) {
      const path = join(runDirectory(), name);
      const pid = parseInt(name.slice(this.#prefix.length));
      if (processEntry(pid) === undefined) succeeds(() => rmSync(path));
      else if (this.address.port !== 0 && path === this.#pathOf(pid, "offer")) {
        socket ??= await this.#requestAt(path).catch(() => undefined);
      }
    }
    return socket;
  }

  /**
   * Offers the socket until the returned listener is closed. Returns undefined if the file cannot be created; the port
   * still serves.
   */
  offer({ fd }: ListeningSocket): Promise<Listener | undefined> {
    return listenUnix(this.#pathOf(process.pid, "offer"), {
      onLink: (link) => {
        const letter = { bytes: new Uint8Array(1), descriptors: [fd] };
        succeeds(() => postToMailbox(this.#pathOf(link.peer.pid, "mailbox"), letter));
        link.destroy();
      },
    }).catch(() => undefined);
  }

  async #requestAt(path: string): Promise<ListeningSocket | undefined> {
    const mailbox = new DescriptorMailbox(this.#pathOf(process.pid, "mailbox"));
    try {
      // Ignore a connection error and check the mailbox anyway: the old gateway may already have sent the socket and
      // hung up.
      await untilHungUp(path).catch(() => {});
      let socket: ListeningSocket | undefined;
      mailbox.empty(({ descriptors: [fd] }) => {
        if (fd !== undefined) socket ??= new ListeningSocket(fd, this.address.port);
      });
      return socket;
    } finally {
      mailbox.close();
    }
  }

  #pathOf(pid: number, kind: "offer" | "mailbox"): string {
    return join(runDirectory(), `${this.#prefix}${pid}.${kind}`);
  }
}

async function untilHungUp(path: string): Promise<void> {
  const link = await dialUnix(path);
  const ignored = { onFrame() {}, onOversized() {}, onViolation() {}, onWritable() {} };
  const closed = new Promise((onClose) => link.start({ ...ignored, onClose }, 0));
  await answerWithin(closed, ANSWER_MS_MAX, () => link.destroy());
}
