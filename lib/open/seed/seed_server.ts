import { rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, KIB, toCellError } from "../../base/mod.ts";
import { runDirectory } from "../../host/home/mod.ts";
import { startItemSocket } from "../../registry/mod.ts";
import { createServer, type Handler, type RpcServer } from "../../rpc/mod.ts";
import { SEED, SEED_SCHEMA } from "../../service/open_port/mod.ts";
import { SeedCatalog } from "./seed_catalog.ts";

/** Each download holds a file open. */
const LIMITS = { messageBytesMax: 128 * KIB, connectionCallsMax: 1, connectionsMax: 256 } as const;
const PIECE_BYTES = 64 * KIB;

/** Serves a catalog behind the open port: over HTTP, and as a call for the peers that come through a relay. */
export class SeedServer {
  readonly catalog: SeedCatalog;
  /** The Unix socket to which the port passes HTTP. */
  readonly path: string = join(runDirectory(), "seed.http");
  readonly server: RpcServer;
  readonly #http: AsyncDisposable;

  constructor(private readonly log: (line: string) => void) {
    this.catalog = new SeedCatalog(log);
    rmSync(this.path, { force: true });
    this.#http = startItemSocket(this.path, (item) => this.catalog.serve(item), log);
    const handlers = { item: { fn: (item: string) => this.#item(item) } as Handler };
    this.server = createServer({ schema: SEED_SCHEMA, handlers, instance: SEED, limits: LIMITS, log: () => {} });
  }

  /** Ends all downloads. Other seeds have the same items. */
  async close(): Promise<void> {
    await Promise.all([this.#http[Symbol.asyncDispose](), this.server.drain(0)]);
  }

  async *#item(item: string): AsyncGenerator<Uint8Array> {
    try {
      for await (const bytes of this.catalog.serve(item)) {
        for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
          yield bytes.subarray(start, start + PIECE_BYTES);
        }
      }
    } catch (thrown) {
      const { code, message } = toCellError(thrown);
      if (code === "NOT_FOUND") throw new CellError(code, "this seed does not offer the item");
      // Only log the message, since it contains paths of this machine.
      this.log(`warn: lending ${item}: ${message}`);
      throw new CellError("UNAVAILABLE", "this copy is damaged");
    }
  }
}
