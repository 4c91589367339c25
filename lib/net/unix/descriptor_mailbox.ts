import { chmodSync, closeSync, lstatSync, rmSync } from "node:fs";
import {
  bindMessageSocket,
  type DescriptorMessage,
  receiveDescriptors,
  sendDescriptors,
  unlessReadOnly,
  wakeListener,
} from "../../host/sys/mod.ts";
import { socketPath } from "./socket_path.ts";

/**
 * The maximum number of messages read at once, so that a sender cannot keep the reader busy forever. The kernel queues
 * 10 messages, or 512 under systemd.
 */
const LETTERS_AT_ONCE_MAX = 1024;

/**
 * A Unix datagram socket to which other processes send file descriptors. It is not in the event loop, so a sender must
 * notify the owner in another way. Linux only.
 */
export class DescriptorMailbox {
  readonly #fd: number;
  readonly #inode: number;

  /** Replaces any file at `path`. The folder must be private to this user. */
  constructor(private readonly path: string) {
    rmSync(path, { force: true });
    this.#fd = withShortPath(path, bindMessageSocket);
    try {
      chmodSync(path, 0o600);
      this.#inode = lstatSync(path).ino;
    } catch (error) {
      closeSync(this.#fd);
      throw error;
    }
  }

  /** Passes each waiting message to `read`, and closes its descriptors afterwards. */
  empty(read: (letter: DescriptorMessage) => void): void {
    for (let count = 0; count < LETTERS_AT_ONCE_MAX; count++) {
      const letter = receiveDescriptors(this.#fd);
      if (letter === undefined) return;
      try {
        read(letter);
      } finally {
        for (const fd of letter.descriptors) closeSync(fd);
      }
    }
  }

  /**
   * Closes the socket and removes its file, unless another process has replaced it. Unread messages are dropped. Call
   * it only once.
   */
  close(): void {
    const isOwn = lstatSync(this.path, { throwIfNoEntry: false })?.ino === this.#inode;
    closeSync(this.#fd);
    if (isOwn) unlessReadOnly(() => rmSync(this.path, { force: true }));
  }
}

/** Sends a message to the mailbox at `path`. Returns false if the mailbox is full, and throws if it does not exist. */
export function postToMailbox(path: string, letter: DescriptorMessage): boolean {
  return withShortPath(path, (short) => sendDescriptors(short, letter));
}

/** Wakes the process that listens at `path`, without the event loop. False when nobody accepts there now. */
export function wakeListenerAt(path: string): boolean {
  return withShortPath(path, wakeListener);
}

function withShortPath<T>(path: string, use: (path: string) => T): T {
  using short = socketPath(path);
  return use(short.path);
}
