import {
  clearMetadata,
  type EventStamp,
  Flag,
  type Frame,
  type Metadata,
  type Priority,
  readMetadata,
} from "../../net/wire/mod.ts";

/** The maximum size of a cached metadata map. Longer maps are parsed every time. */
const REMEMBERED_BYTES_MAX = 64;

/**
 * The metadata of a connection's current request. A client that sends only its service name sends the same bytes with
 * every call, so they are cached: comparing them is 50 ns faster than parsing.
 */
export class RequestMetadata implements Metadata {
  deadlineMs: number | undefined = undefined;
  trace: string | undefined = undefined;
  service: string | undefined = undefined;
  priority: Priority | undefined = undefined;
  isTimed: true | undefined = undefined;
  event: EventStamp | undefined = undefined;
  http: Uint8Array | undefined = undefined;
  span: string | undefined = undefined;
  requestId: string | undefined = undefined;
  turns: string | undefined = undefined;

  /** The bytes of the last metadata map that held only the caller's service name. `rememberedService` is that name. */
  private rememberedBytes = new Uint8Array(0);
  private rememberedService: string | undefined = undefined;

  /** Reads the metadata of a request and returns where its arguments begin. Throws INVALID_ARGUMENT. */
  read({ flags, bytes, start, end }: Frame): number {
    if ((flags & Flag.metadata) === 0) {
      clearMetadata(this);
      return start;
    }
    if (this.isRemembered(bytes, start, end)) {
      clearMetadata(this);
      this.service = this.rememberedService;
      return start + this.rememberedBytes.length;
    }
    const argsStart = readMetadata(bytes, start, end, this);
    const { deadlineMs, trace, service, priority, isTimed, event, http, span, requestId, turns } = this;
    const isConstant =
      (deadlineMs ?? trace ?? priority ?? isTimed ?? event ?? http ?? span ?? requestId ?? turns) === undefined &&
      service !== undefined;
    if (isConstant && argsStart - start <= REMEMBERED_BYTES_MAX) {
      this.rememberedBytes = bytes.slice(start, argsStart);
      this.rememberedService = service;
    }
    return argsStart;
  }

  /** Forgets the claims of a stranger, who must not pose as a gateway or the agent, overtake others, or start traces. */
  distrust(): void {
    const { deadlineMs, isTimed } = this;
    clearMetadata(this);
    this.deadlineMs = deadlineMs;
    this.isTimed = isTimed;
  }

  /** Whether the bytes begin with the cached map. A prefix match is enough, because a map encodes its own length. */
  private isRemembered(bytes: Uint8Array, start: number, end: number): boolean {
    const { rememberedBytes } = this;
    const { length } = rememberedBytes;
    if (length === 0 || length > end - start) return false;
    for (let index = 0; index < length; index++) if (bytes[start + index] !== rememberedBytes[index]) return false;
    return true;
  }
}
