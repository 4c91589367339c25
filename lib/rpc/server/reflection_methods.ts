import { CellError, type GrowableBuffer, notStartedError } from "../../base/mod.ts";
import type { LocalPeer, Peer } from "../../net/mod.ts";
import { type Codec, compareMethods, parseMethod, positionsOf, type Schema, unknownCodec } from "../../schema/mod.ts";
import { type Gene, geneOf } from "../../net/wire/mod.ts";
import { type RecordedSpan, spansAfter } from "../recording/mod.ts";
import { UsageMeter } from "../stats/mod.ts";
import {
  type Hello,
  noMethodError,
  PROTOCOL_VERSION,
  Reflection,
  REFLECTION_FIRST,
  type ServerLimits,
  type ServerStats,
  TIMEOUT_MS_MAX,
} from "../call_conventions/mod.ts";
import type { ActiveCall } from "./active_call.ts";
import type { ServedMethod } from "./served_method.ts";
import type { ServerOptions } from "./server_options.ts";
import { assertAnswered, messageBytesMaxOf } from "./unauthenticated_peer.ts";

/** The server that the reserved methods describe. `Server` implements it. */
export interface ReflectedServer {
  readonly options: ServerOptions;
  readonly schema: Schema;
  readonly limits: ServerLimits;
  readonly startedAt: number;
  readonly uptimeMs: number;
  methodNamed(name: string): ServedMethod | undefined;
  stats(): ServerStats;
  statsWithTotals(listsMethods: boolean): ServerStats;
}

/** Implements the reserved methods of every server: its identity, its schema, signature negotiation and statistics. */
export class ServerReflection {
  private codec: Codec | undefined;
  private usage: UsageMeter | undefined;

  constructor(private readonly server: ReflectedServer) {}

  /**
   * Returns the result of a reserved method; a negotiation also updates `negotiated`. Throws NOT_FOUND for an unknown
   * method, and PERMISSION_DENIED if `peer` may not call it.
   */
  answer(
    peer: Peer,
    method: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    negotiated: Map<number, Gene>,
  ): unknown {
    assertAnswered(peer, method);
    switch (method) {
      case Reflection.hello:
        return this.hello(peer, end - start > 1);
      case Reflection.schema:
        return this.server.schema;
      case Reflection.negotiate:
        return this.negotiate(this.args(bytes, start, end)[0], negotiated);
      case Reflection.stats:
        if (end - start <= 1) return this.server.stats();
        return this.server.statsWithTotals(this.args(bytes, start, end)[0] !== "counters");
      case Reflection.spans:
        return this.spans(peer, this.args(bytes, start, end)[0]);
      default: {
        const [found, first] = [method, REFLECTION_FIRST].map((index) => `0x${index.toString(16)}`);
        throw notStartedError("NOT_FOUND", `method ${found} is not defined; from ${first} on they are reserved`);
      }
    }
  }

  /**
   * Extends the deadline of one of the connection's `calls`. A call that has ended is ignored. Throws INVALID_ARGUMENT.
   */
  extend(calls: { get(id: number): ActiveCall | undefined }, bytes: Uint8Array, start: number, end: number): null {
    const [id, extraMs] = this.args(bytes, start, end);
    if (typeof id !== "number" || !(extraMs === null || (typeof extraMs === "number" && extraMs <= TIMEOUT_MS_MAX))) {
      throw new CellError("INVALID_ARGUMENT", "args: expected a call id, and milliseconds or nil");
    }
    calls.get(id)?.extend(extraMs ?? undefined);
    return null;
  }

  /** Returns the result of an operator's request. Throws PERMISSION_DENIED at once for any other peer. */
  manage(peer: Peer, bytes: Uint8Array, start: number, end: number): Promise<unknown> {
    this.assertOperator(peer, "managing a service");
    if (peer.uid !== 0 && peer.uid !== process.geteuid?.()) {
      throw notStartedError("PERMISSION_DENIED", "managing a service: only its own user and root may do that");
    }
    const { options: { manage }, schema } = this.server;
    const [request, ...args] = this.args(bytes, start, end);
    if (manage === undefined) throw notStartedError("NOT_FOUND", `${schema.name} has neither keys nor workflows`);
    return Promise.try(manage, String(request), args);
  }

  encode(answer: unknown, writer: GrowableBuffer): void {
    this.codec ??= unknownCodec("result");
    this.codec.encode(answer, writer);
  }

  /**
   * Builds the hello. An unauthenticated peer gets placeholders for the details of the process, because its client
   * expects the fields. A request with any argument also gets the CPU and memory use.
   */
  private hello(peer: Peer, wantsUsage: boolean): Hello {
    const { schema, limits, startedAt, uptimeMs, options: { instance, advice } } = this.server;
    const usage = (): object => wantsUsage ? (this.usage ??= new UsageMeter()).now() : {};
    const isKnown = peer.kind !== "anonymous";
    return {
      protocol: PROTOCOL_VERSION,
      service: schema.name,
      instance,
      species: schema.species,
      positions: positionsOf(schema),
      pid: isKnown ? process.pid : 0,
      uid: isKnown ? process.geteuid?.() ?? 0 : 0,
      startedAt: isKnown ? startedAt : 0,
      messageBytesMax: messageBytesMaxOf(peer, limits),
      connectionCallsMax: limits.connectionCallsMax,
      ...(isKnown && { routing: { ...advice?.(), uptimeMs, ...usage() } }),
    };
  }

  /**
   * Returns this process's recorded spans after `lastId`. Sandboxed services and other clusters may not read them,
   * because spans name other services and their paths.
   */
  private spans(peer: Peer, lastId: unknown): RecordedSpan[] {
    this.assertOperator(peer, "reading spans");
    return spansAfter(lastId);
  }

  private assertOperator(peer: Peer, attempt: string): asserts peer is LocalPeer {
    if (peer.kind === "process" && this.server.options.originOf?.(peer)?.isSandboxed === false) return;
    const message = `${attempt}: only processes of this machine that are in no sandbox may do that`;
    throw notStartedError("PERMISSION_DENIED", message);
  }

  private negotiate(document: unknown, negotiated: Map<number, Gene>): { method: number } {
    const { name, method, types } = parseMethod(document);
    const { schema } = this.server;
    const served = this.server.methodNamed(name);
    if (served === undefined) throw noMethodError(schema, name);
    const changes = compareMethods({ method, types }, { method: served.method, types: schema.types });
    const breaking = changes.filter(({ compatible }) => !compatible);
    if (breaking.length > 0) {
      const differences = breaking.map(({ path, message }) => `${path}: ${message}`).join("; ");
      throw notStartedError(
        "FAILED_PRECONDITION",
        `calling ${schema.name}.${name}: the caller was compiled against a signature that does not fit: ${differences}`,
        { data: { reason: "gene", name, changes, method: served.method, types: schema.types } },
      );
    }
    negotiated.set(served.index, geneOf(method.gene));
    return { method: served.index };
  }

  private args(bytes: Uint8Array, start: number, end: number): unknown[] {
    this.codec ??= unknownCodec("args");
    const args = this.codec.decode(bytes, start, end);
    if (Array.isArray(args)) return args;
    throw new CellError("INVALID_ARGUMENT", "args: expected an array");
  }
}
