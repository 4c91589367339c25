import { once } from "node:events";
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import type { Schema } from "../../../../lib/schema/mod.ts";
import { tryLockExclusive } from "../../../../lib/host/sys/mod.ts";
import { Flag, HEADER_BYTES, Kind, type Metadata, readMetadata } from "../../../../lib/net/wire/mod.ts";
import { hex } from "./hex_values.ts";
import { waitWithTimeout } from "./wait_with_timeout.ts";

/** The reserved methods that a client uses. */
export const Reserved = { hello: 0xffff, schema: 0xfffe, negotiate: 0xfffd } as const;

/** A frame from the client. */
export interface Received {
  readonly kind: number;
  readonly flags: number;
  readonly method: number;
  readonly callId: number;
  /** In hex, as is the payload. */
  readonly last8: string;
  /** Without the metadata. */
  readonly payload: string;
  readonly deadlineMs: number | undefined;
  readonly socket: Socket;
}

/** How a scripted server differs from a plain one. */
export interface Script {
  /** Replaces fields of hello's answer. */
  readonly hello?: Readonly<Record<string, unknown>>;
  /** Makes it an instance of a deployed service. */
  readonly instance?: { readonly number: number; readonly release: number };
}

/** The bytes of a frame. */
export function frame(kind: number, callId: number, payload = "", flags = 0): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(HEADER_BYTES), Buffer.from(payload, "hex")]);
  bytes.writeUInt32LE(bytes.length - HEADER_BYTES, 0);
  bytes.set([kind, flags], 4);
  bytes.writeUInt32LE(callId, 8);
  return bytes;
}

/** Answers a request with a frame. */
export function reply({ socket, callId }: Received, kind: number, payload = "", flags = 0): void {
  socket.write(frame(kind, callId, payload, flags));
}

/** A server whose case sees and chooses every frame. It answers only hello and schema by itself. */
export class ScriptedServer implements AsyncDisposable {
  /** Every connection so far. */
  readonly sockets: Socket[] = [];
  /** The frames that the case has not asked for yet. */
  readonly unread: Received[] = [];
  readonly #server: Server = createServer((socket) => this.#accept(socket));
  readonly #schema: Schema;
  readonly #hello: string;
  readonly #path: string;
  readonly #lock: number;
  #arrived = (): void => {};

  private constructor(home: string, schema: Schema, { hello, instance }: Script) {
    const name = instance === undefined ? schema.name : `${schema.name}@${instance.number}`;
    const fields = {
      protocol: 1,
      service: schema.name,
      instance: name,
      species: schema.species,
      pid: process.pid,
      uid: process.getuid!(),
      startedAt: 0,
      messageBytesMax: 2 ** 24,
      connectionCallsMax: 1024,
      ofALaterVersion: [{}],
      ...hello,
    };
    this.#schema = schema;
    this.#hello = hex(fields);
    mkdirSync(join(home, "run"), { recursive: true, mode: 0o700 });
    this.#path = join(home, "run", name);
    this.#lock = openSync(`${this.#path}.lock`, "w", 0o600);
    tryLockExclusive(this.#lock);
    const origin = instance && { species: fields.species, release: instance.release };
    writeSync(this.#lock, `${JSON.stringify({ pid: process.pid, ...origin })}\n`);
  }

  /** Listens in a home under the schema's name. */
  static async start(home: string, schema: Schema, script: Script = {}): Promise<ScriptedServer> {
    const server = new ScriptedServer(home, schema, script);
    await once(server.#server.listen(`${server.#path}.sock`), "listening");
    return server;
  }

  /** The next frame of a kind. Frames of other kinds stay unread. */
  async next(kind: number = Kind.request): Promise<Received> {
    for (;;) {
      const index = this.unread.findIndex((received) => received.kind === kind);
      if (index >= 0) return this.unread.splice(index, 1)[0]!;
      await waitWithTimeout(new Promise<void>((resolve) => this.#arrived = resolve), `a frame of kind ${kind}`);
    }
  }

  /** Resolves when the client has read all that was sent on a connection, and the server all answers to it. */
  async settled(socket: Socket): Promise<void> {
    socket.write(frame(Kind.ping, 0));
    await this.next(Kind.pong);
  }

  #accept(socket: Socket): void {
    this.sockets.push(socket);
    let buffered: Buffer = Buffer.alloc(0);
    socket.on("error", () => {}).on("data", (chunk: Buffer) => {
      buffered = Buffer.concat([buffered, chunk]);
      while (buffered.length >= HEADER_BYTES && buffered.length >= HEADER_BYTES + buffered.readUInt32LE(0)) {
        const end = HEADER_BYTES + buffered.readUInt32LE(0);
        const metadata = {} as Metadata;
        const start = buffered[5] === Flag.metadata
          ? readMetadata(buffered, HEADER_BYTES, end, metadata)
          : HEADER_BYTES;
        this.#receive({
          kind: buffered[4]!,
          flags: buffered[5]!,
          method: buffered.readUInt16LE(6),
          callId: buffered.readUInt32LE(8),
          last8: buffered.toString("hex", 12, HEADER_BYTES),
          payload: buffered.toString("hex", start, end),
          deadlineMs: metadata.deadlineMs,
          socket,
        });
        buffered = buffered.subarray(end);
      }
    });
  }

  #receive(received: Received): void {
    const reserved = received.kind === Kind.request ? received.method : 0;
    if (reserved === Reserved.hello) return reply(received, Kind.response, this.#hello);
    if (reserved === Reserved.schema) return reply(received, Kind.response, hex(this.#schema));
    this.unread.push(received);
    this.#arrived();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
    rmSync(`${this.#path}.lock`);
    closeSync(this.#lock);
  }
}
