import type { Socket } from "bun";

/** The current user of a connection, which receives its events. */
export interface ConnectionUser {
  onData(bytes: Buffer): void;
  /** Called when the program has closed the connection. `error` is set if it broke. */
  onClose(error: Error | undefined): void;
}

/** Where a program listens. */
export type ProgramAddress = { readonly hostname: string; readonly port: number } | { readonly unix: string };

/** A socket to a program, with a queue for the bytes that the kernel has not taken yet. */
export class Connection {
  user: ConnectionUser | undefined;
  /** Whether the program has sent bytes, which proves that it has accepted the connection. */
  isAnswered = false;
  isClosed = false;
  /** When it went back to the pool, in milliseconds of `performance.now`. */
  idleSinceMs = 0;

  #socket!: Socket<Connection>;
  #unsent: Uint8Array[] = [];
  #onFlushed: (() => void) | undefined;
  #isPaused = false;

  private constructor(private readonly onAnswered: () => void) {}

  /** Connects. `onAnswered` is called once: at the first bytes from the program, or at the close if none came. */
  static async open(address: ProgramAddress, onAnswered: () => void): Promise<Connection> {
    const data = new Connection(onAnswered);
    data.#socket = await Bun.connect({ ...address as { unix: string }, data, socket: Connection.#HANDLERS });
    return data;
  }

  static readonly #HANDLERS: Bun.SocketHandler<Connection> = {
    data({ data: connection }, bytes) {
      connection.#markAnswered();
      if (connection.user === undefined) connection.close();
      else connection.user.onData(bytes);
    },
    drain: ({ data: connection }) => connection.#flush(),
    close: ({ data: connection }, error) => connection.#closed(error),
    error: ({ data: connection }, error) => connection.#closed(error),
  };

  /** Whether bytes wait for the kernel. */
  get isBackedUp(): boolean {
    return this.#unsent.length > 0;
  }

  /** Sends bytes, or queues them. A closed connection drops them. */
  write(bytes: Uint8Array): void {
    if (this.isClosed) return;
    const written = this.isBackedUp ? 0 : Math.max(0, this.#socket.write(bytes));
    if (written < bytes.length) this.#unsent.push(bytes.subarray(written));
  }

  /** Resolves when the kernel has all bytes, or the connection is closed. For one caller at a time. */
  flushed(): Promise<void> {
    return this.isBackedUp ? new Promise((resolve) => this.#onFlushed = resolve) : Promise.resolve();
  }

  /** Stops or resumes reading. */
  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused || this.isClosed) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#socket.pause();
    else this.#socket.resume();
  }

  /** Tells the program that no more bytes follow. Call it when the kernel has all bytes. */
  halfClose(): void {
    if (!this.isClosed) this.#socket.shutdown();
  }

  /** Closes the connection without notifying its user. */
  close(): void {
    this.user = undefined;
    this.#closed(undefined);
  }

  #flush(): void {
    for (const bytes of this.#unsent.splice(0)) this.write(bytes);
    if (!this.isBackedUp) this.#onFlushed?.();
  }

  #markAnswered(): void {
    if (this.isAnswered) return;
    this.isAnswered = true;
    this.onAnswered();
  }

  #closed(error: Error | undefined): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#socket?.close();
    this.#unsent = [];
    this.#onFlushed?.();
    this.user?.onClose(error ?? undefined);
    this.#markAnswered();
  }
}
