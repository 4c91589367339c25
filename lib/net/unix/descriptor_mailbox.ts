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

/** A sender that keeps a mailbox full cannot keep its owner reading. The kernel queues 10 letters, under systemd 512. */
const LETTERS_AT_ONCE_MAX = 1024;

/**
 * A socket file at which other processes leave open files. It wakes nobody: a sender says by another way that it has left
 * something. So it needs no place in the event loop. Linux only.
 */
export class DescriptorMailbox {
  readonly #fd: number;
  readonly #inode: number;

  /** Replaces a file that lies at `path`. The folder is closed to other users. */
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

  /** Gives each waiting letter to `read`, and closes its descriptors afterwards. */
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

  /** Removes the file, unless another process has replaced it. Unread letters are dropped. Once. */
  close(): void {
    const isOwn = lstatSync(this.path, { throwIfNoEntry: false })?.ino === this.#inode;
    closeSync(this.#fd);
    if (isOwn) unlessReadOnly(() => rmSync(this.path, { force: true }));
  }
}

/** Leaves a letter in the mailbox at `path`. False while that is full; throws when there is none. */
export function postToMailbox(path: string, letter: DescriptorMessage): boolean {
  return withShortPath(path, (short) => sendDescriptors(short, letter));
}

/** Wakes the process that listens at `path`, without the event loop. False when nobody accepts there now. */
export function wakeListenerAt(path: string): boolean {
  return withShortPath(path, wakeListener);
}

function withShortPath<T>(path: string, use: (path: string) => T): T {
  const short = socketPath(path);
  try {
    return use(short.path);
  } finally {
    short.release();
  }
}
