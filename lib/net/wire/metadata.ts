import { assert, CellError, GrowableBuffer, KIB } from "../../base/mod.ts";
import {
  ASCII_LENGTH_MAX,
  Cursor,
  readAscii,
  readMapHead,
  readStringHead,
  readUint,
  skipValue,
  UINT_BYTES_MAX,
  writeUint,
} from "./message_pack.ts";
import { PRIORITIES, type Priority } from "./priority.ts";

/** Longest metadata map, in bytes. */
export const METADATA_BYTES_MAX = 8 * KIB;
/** The maximum length of a string value in a call's metadata. A longer value is ignored. */
export const METADATA_TEXT_MAX = ASCII_LENGTH_MAX;

/** The maximum size of the `http` entry in a call's metadata. It leaves room for the other entries. */
export const HTTP_REQUEST_BYTES_MAX: number = METADATA_BYTES_MAX - 512;

/** The HTTP request behind a call. The key `http` holds it as JSON, which is parsed only if the method asks. */
export interface HttpRequestStamp {
  readonly method: string;
  readonly path: string;
  /** The headers, as alternating names and values. */
  readonly headers: readonly string[];
  readonly address: string;
}

/** Marks a call as the delivery of an event. */
export interface EventStamp {
  /** The event's id, in printable ASCII. */
  readonly id: string;
  /** The number of this delivery attempt, starting at 1. */
  readonly attempt: number;
  /** The time of publication, in epoch milliseconds. */
  readonly publishedAt: number;
  /** The scheduled time in epoch milliseconds, if this is a run of a schedule. */
  readonly scheduledAt?: number;
}

/** The metadata that is sent with a call's arguments. */
export interface Metadata {
  /** The time left until the caller's deadline, in milliseconds. */
  deadlineMs: number | undefined;
  /** W3C `traceparent`. */
  trace: string | undefined;
  /** The calling service. */
  service: string | undefined;
  /** The call's priority; undefined means "medium". */
  priority?: Priority | undefined;
  /** Set if the caller will later request how long the call has waited and run. */
  isTimed?: true | undefined;
  event?: EventStamp | undefined;
  /** An `HttpRequestStamp`, as JSON in UTF-8. */
  http?: Uint8Array | undefined;
  /** The id of the caller's span, if the call is recorded for the dashboard. */
  span?: string | undefined;
  /** The id that a gateway has given to the HTTP request that caused the call. */
  requestId?: string | undefined;
  /** The ids of the keyed calls that wait for this call, separated by spaces. Their services find cycles by them. */
  turns?: string | undefined;
}

/** Writes the metadata of one client's calls; what is the same for all of them is encoded once. */
export class MetadataWriter {
  /** The encoded entry "service"; empty if the client is not a service. */
  private readonly serviceEntry: Uint8Array;

  constructor(service: string | undefined) {
    const writer = new GrowableBuffer(64);
    if (service !== undefined) {
      const isText = service.length <= METADATA_TEXT_MAX && /^[\x20-\x7e]*$/.test(service);
      assert(isText, `a service's name in metadata is at most ${METADATA_TEXT_MAX} ASCII characters`);
      writer.append(SERVICE_KEY);
      writeAscii(writer, service);
    }
    this.serviceEntry = writer.written().slice();
  }

  /** Whether a call without deadline and trace needs no metadata. */
  get isEmpty(): boolean {
    return this.serviceEntry.length === 0;
  }

  /** Appends the metadata map of one call. */
  write(
    writer: GrowableBuffer,
    deadlineMs: number | undefined,
    trace: string | undefined,
    priority?: Priority,
    isTimed = false,
    event?: EventStamp,
    http?: Uint8Array,
    span?: string,
    requestId?: string,
    turns?: string,
  ): void {
    const { serviceEntry } = this;
    const count = (deadlineMs === undefined ? 0 : 1) + (trace === undefined ? 0 : 1) +
      (serviceEntry.length === 0 ? 0 : 1) + (priority === undefined ? 0 : 1) + (isTimed ? 1 : 0) +
      (event === undefined ? 0 : 1) + (http === undefined ? 0 : 1) + (span === undefined ? 0 : 1) +
      (requestId === undefined ? 0 : 1) + (turns === undefined ? 0 : 1);
    writer.reserve(1 + DEADLINE_KEY.length + UINT_BYTES_MAX + serviceEntry.length + TRACE_KEY.length);
    writer.bytes[writer.length++] = 0x80 | count;
    if (deadlineMs !== undefined) {
      appendShort(writer, DEADLINE_KEY);
      writeUint(writer, deadlineMs);
    }
    if (serviceEntry.length > 0) appendShort(writer, serviceEntry);
    if (trace !== undefined) {
      appendShort(writer, TRACE_KEY);
      writeAscii(writer, trace);
    }
    if (priority !== undefined) writeSmall(writer, "priority", PRIORITIES.indexOf(priority));
    if (isTimed) writeSmall(writer, "timed", 1);
    if (event !== undefined) writeEvent(writer, event);
    if (http !== undefined) writeHttp(writer, http);
    if (span !== undefined) {
      writeAscii(writer, "span");
      writeAscii(writer, span);
    }
    if (requestId !== undefined) {
      writeAscii(writer, "request");
      writeAscii(writer, requestId);
    }
    if (turns !== undefined) {
      writeAscii(writer, "turns");
      writeAscii(writer, turns);
    }
  }
}

function writeHttp(writer: GrowableBuffer, json: Uint8Array): void {
  assert(
    json.length <= HTTP_REQUEST_BYTES_MAX,
    `an HTTP request in metadata has at most ${HTTP_REQUEST_BYTES_MAX} bytes`,
  );
  writeAscii(writer, "http");
  // The header of a MessagePack "str 16": the type byte, then the length in two bytes.
  writer.append(Uint8Array.of(0xda, json.length >> 8, json.length & 0xff));
  writer.append(json);
}

/** Reads the value of `http` as a copy, because the frame's memory is reused. */
function readHttp(cursor: Cursor): Uint8Array {
  const start = cursor.skip(readStringHead(cursor));
  return new Uint8Array(cursor.bytes.subarray(start, cursor.offset));
}

function writeEvent(writer: GrowableBuffer, { id, attempt, publishedAt, scheduledAt }: EventStamp): void {
  assert(id.length <= METADATA_TEXT_MAX, `an event's id has at most ${METADATA_TEXT_MAX} characters`);
  writeAscii(writer, "event");
  writer.reserve(1);
  writer.bytes[writer.length++] = scheduledAt === undefined ? 0x83 : 0x84;
  writeAscii(writer, "id");
  writeAscii(writer, id);
  writeAscii(writer, "attempt");
  writeUint(writer, attempt);
  writeAscii(writer, "publishedAt");
  writeUint(writer, Math.floor(publishedAt));
  if (scheduledAt === undefined) return;
  writeAscii(writer, "scheduledAt");
  writeUint(writer, Math.floor(scheduledAt));
}

/** Reads the value of `event`; undefined if it has no id. */
function readEvent(cursor: Cursor): EventStamp | undefined {
  const event: { -readonly [Key in keyof EventStamp]: EventStamp[Key] } = { id: "", attempt: 1, publishedAt: 0 };
  for (let entries = readMapHead(cursor); entries > 0; entries--) {
    const key = readAscii(cursor);
    if (key === "id") event.id = readAscii(cursor) ?? "";
    else if (key === "attempt" || key === "publishedAt" || key === "scheduledAt") event[key] = readUint(cursor);
    else skipValue(cursor);
  }
  return event.id === "" ? undefined : event;
}

/** Appends an entry whose value is a number below 128. */
function writeSmall(writer: GrowableBuffer, key: string, value: number): void {
  writeAscii(writer, key);
  writer.reserve(1);
  writer.bytes[writer.length++] = value;
}

/** Appends a few bytes, for which there is room, without a call into the runtime. */
function appendShort(writer: GrowableBuffer, source: Uint8Array): void {
  const { bytes, length } = writer;
  for (let index = 0; index < source.length; index++) bytes[length + index] = source[index]!;
  writer.length = length + source.length;
}

/** The frequent keys in their usual encoding, for fast comparison. */
const DEADLINE_KEY = keyBytes("deadline");
const SERVICE_KEY = keyBytes("service");
const TRACE_KEY = keyBytes("trace");
const REQUEST_KEY = keyBytes("request");

/** Resets each field, so that no request inherits one of the previous request. */
export function clearMetadata(metadata: Metadata): void {
  metadata.deadlineMs = undefined;
  metadata.trace = undefined;
  metadata.service = undefined;
  metadata.priority = undefined;
  metadata.isTimed = undefined;
  metadata.event = undefined;
  metadata.http = undefined;
  metadata.span = undefined;
  metadata.requestId = undefined;
  metadata.turns = undefined;
}

/**
 * Reads the metadata map at [start, end) into `into` and returns where it ends. Keys that are not known are skipped.
 * Throws INVALID_ARGUMENT.
 */
export function readMetadata(bytes: Uint8Array, start: number, end: number, into: Metadata): number {
  const previousService = into.service;
  clearMetadata(into);
  const cursor = new Cursor(bytes, start, Math.min(end, start + METADATA_BYTES_MAX));
  try {
    for (let entries = readMapHead(cursor); entries > 0; entries--) {
      if (takes(cursor, DEADLINE_KEY)) into.deadlineMs = readUint(cursor);
      else if (takes(cursor, SERVICE_KEY)) into.service = readAscii(cursor, previousService);
      else if (takes(cursor, TRACE_KEY)) into.trace = readAscii(cursor);
      else if (takes(cursor, REQUEST_KEY)) into.requestId = readAscii(cursor);
      else readOther(cursor, into);
    }
  } catch (error) {
    const limit = end - start > METADATA_BYTES_MAX ? ` (metadata has at most ${METADATA_BYTES_MAX} bytes)` : "";
    throw new CellError("INVALID_ARGUMENT", `reading metadata: ${(error as Error).message}${limit}`);
  }
  return cursor.offset;
}

/** Reads an entry whose key is rare, unknown, or not in its shortest encoding. */
function readOther(cursor: Cursor, into: Metadata): void {
  const key = readAscii(cursor);
  if (key === "deadline") into.deadlineMs = readUint(cursor);
  else if (key === "trace" || key === "service" || key === "span" || key === "turns") into[key] = readAscii(cursor);
  else if (key === "request") into.requestId = readAscii(cursor);
  else if (key === "priority") into.priority = PRIORITIES[readUint(cursor)];
  else if (key === "timed") into.isTimed = readUint(cursor) > 0 || undefined;
  else if (key === "event") into.event = readEvent(cursor);
  else if (key === "http") into.http = readHttp(cursor);
  else skipValue(cursor);
}

/** Steps over `expected` if that is what comes next. */
function takes(cursor: Cursor, expected: Uint8Array): boolean {
  const { bytes, offset } = cursor;
  if (cursor.end - offset < expected.length) return false;
  for (let index = 0; index < expected.length; index++) {
    if (bytes[offset + index] !== expected[index]) return false;
  }
  cursor.offset = offset + expected.length;
  return true;
}

function keyBytes(key: string): Uint8Array {
  const writer = new GrowableBuffer(16);
  writeAscii(writer, key);
  return writer.written();
}

/** Appends a string of at most 255 ASCII characters. */
function writeAscii(writer: GrowableBuffer, text: string): void {
  const count = text.length;
  writer.reserve(count + 2);
  const { bytes } = writer;
  let at = writer.length;
  if (count >= 32) bytes[at++] = 0xd9;
  bytes[at++] = count < 32 ? 0xa0 | count : count;
  for (let index = 0; index < count; index++) bytes[at + index] = text.charCodeAt(index);
  writer.length = at + count;
}
