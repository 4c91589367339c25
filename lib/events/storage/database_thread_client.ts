import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { CellError } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { EventDatabase } from "./event_database.ts";
import type { DatabaseAnswer, DatabaseRequest } from "./database_thread.ts";

const FULL_DISK = /SQLITE_FULL|SQLITE_IOERR_SHMSIZE|ENOSPC|EDQUOT/;
const DAMAGED = /SQLITE_CORRUPT|SQLITE_NOTADB/;

/** Calls `EventDatabase` in a worker thread, which starts on the first request. */
export class DatabaseThreadClient {
  #opening: Promise<void> | undefined;
  #thread: Worker | undefined;
  readonly #asked: PromiseWithResolvers<unknown>[] = [];

  constructor(readonly path: string) {}

  /**
   * Calls a method of the database. Throws RESOURCE_EXHAUSTED for a full disk, DATA_LOSS for a damaged file, and
   * UNAVAILABLE for other errors.
   */
  async ask<Method extends keyof EventDatabase>(
    method: Method,
    ...args: Parameters<EventDatabase[Method]>
  ): Promise<ReturnType<EventDatabase[Method]>> {
    await (this.#opening ??= this.#open());
    return await this.#send([method, ...args]) as ReturnType<EventDatabase[Method]>;
  }

  /** Stops the thread after its pending requests. */
  async close(): Promise<void> {
    if (this.#opening !== undefined) await Promise.allSettled([this.ask("close")]);
    this.#thread?.terminate();
    this.#thread = this.#opening = undefined;
  }

  async #open(): Promise<void> {
    try {
      const { url } = await import("./database_thread.ts");
      if (mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 })) syncPath(dirname(dirname(this.path)));
      this.#thread ??= this.#start(url);
      await this.#send(["open", this.path]);
    } catch (error) {
      this.#opening = undefined;
      throw error instanceof CellError ? error : this.#failure(error as Error);
    }
  }

  #start(url: string): Worker {
    const thread = new Worker(url);
    thread.onmessage = ({ data }: { data: DatabaseAnswer }) => {
      const asked = this.#asked.shift();
      if ("value" in data) asked?.resolve(data.value);
      else asked?.reject(this.#failure(data));
    };
    thread.onerror = ({ message }) => {
      thread.terminate();
      this.#thread = this.#opening = undefined;
      for (const { reject } of this.#asked.splice(0)) reject(this.#failure({ message }));
    };
    return thread;
  }

  #send(request: DatabaseRequest): Promise<unknown> {
    if (this.#thread === undefined) return Promise.reject(this.#failure({ message: "its thread has ended" }));
    const asked = Promise.withResolvers<unknown>();
    this.#asked.push(asked);
    this.#thread.postMessage(request);
    return asked.promise;
  }

  #failure({ code = "", message }: { code?: string; message: string }): CellError {
    const what = `using ${this.path}`;
    if (FULL_DISK.test(code)) {
      return new CellError("RESOURCE_EXHAUSTED", `${what}: the disk is full`, { retryable: true });
    }
    if (!DAMAGED.test(code)) return new CellError("UNAVAILABLE", `${what}: ${message}`);
    const advice = `To go on without the events in it, move ${dirname(this.path)} away, then cell restart nucleus`;
    return new CellError("DATA_LOSS", `${what}: it is damaged (${message}). ${advice}`);
  }
}
