import { constants, crc32, deflateRawSync } from "node:zlib";
import { KIB } from "../../base/mod.ts";
import type { RequestHead, ResponsePart } from "../../service/proxy_protocol/mod.ts";

/** The minimum size for compression. A shorter response fits into one packet anyway. */
export const GZIP_BYTES_MIN = 1 * KIB;
/** Compression runs on the event loop, where higher levels cost more time than they save bytes. */
export const GZIP_LEVEL = 4;
const TEXT_TYPE = /^(?:text\/(?!event-stream)|[^;]*[/+-](?:(?:nd)?json|javascript|xml|wasm|yaml)\s*(?:;|$))/i;
/**
 * The headers that depend on the exact bytes of the body as the service sent it. A response with one of them is not
 * compressed.
 */
const OF_EXACT_BYTES = ["content-encoding", "content-range", "content-digest", "repr-digest", "digest", "content-md5"];
/** The ETag suffix of a compressed response, which needs its own strong ETag. A weak one would fail every If-Match. */
const TAG_END = '-cell-gzip"';
/** RFC 1952: deflate, no flags, no time, an unknown system. */
const GZIP_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);

/** Whether the headers of a request accept gzip, and compression is safe for it. */
export function takesGzip(asked: Headers): boolean {
  // Another site's page could guess a secret of the visitor's page from the compressed lengths (BREACH).
  if (asked.get("sec-fetch-site") === "cross-site" && (asked.has("cookie") || asked.has("authorization"))) return false;
  const found = /(?:^|,)\s*gzip\s*(?:;\s*q=([\d.]+))?/i.exec(asked.get("accept-encoding") ?? "");
  return found !== null && Number(found[1] ?? 1) > 0;
}

/**
 * Removes the gzip suffix from the ETags in a request's conditions. If-Range is unchanged, so a range of compressed
 * bytes never matches.
 */
export function withProgramTags(head: RequestHead, asked: Headers): RequestHead {
  if (!asked.has("if-none-match") && !asked.has("if-match")) return head;
  const isCondition = (name: string | undefined): boolean =>
    name === "if-match" || (name === "if-none-match" && takesGzip(asked));
  const headers = head.headers.map((text, at, all) => isCondition(all[at - 1]) ? text.replaceAll(TAG_END, '"') : text);
  return { ...head, headers };
}

/** Decides whether a response of `bytes` is compressed, and changes its headers to say so. */
export function negotiateGzip(asked: Headers, status: number, headers: Headers, bytes: number): boolean {
  if (status === 304) markUnmodified(asked, headers);
  if (bytes < GZIP_BYTES_MIN || status === 206 || !isCompressible(headers)) return false;
  addVary(headers);
  if (!takesGzip(asked) || asked.has("range")) return false;
  headers.set("content-encoding", "gzip");
  headers.delete("content-length");
  headers.delete("accept-ranges");
  const tag = compressedTag(headers);
  if (tag !== undefined) headers.set("etag", tag);
  return true;
}

/**
 * Returns the function that turns the parts of one body into a gzip stream. Each part is compressed alone and flushed. So no
 * byte is delayed, and a response that waits holds no compressor, which would take 256 KiB.
 */
export function gzipEncoder(): (part: ResponsePart) => Uint8Array {
  let checksum = 0;
  let totalBytes = 0;
  return ({ bytes, isLast }) => {
    const pieces: Uint8Array[] = totalBytes === 0 ? [GZIP_HEADER] : [];
    const finishFlush = isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH;
    pieces.push(deflateRawSync(bytes, { level: GZIP_LEVEL, finishFlush }));
    if (bytes.length > 0) checksum = crc32(bytes, checksum);
    totalBytes += bytes.length;
    // Every supported machine is little-endian, as the trailer is.
    if (isLast) pieces.push(new Uint8Array(Uint32Array.of(checksum, totalBytes).buffer));
    return Buffer.concat(pieces);
  };
}

function isCompressible(headers: Headers): boolean {
  return TEXT_TYPE.test(headers.get("content-type") ?? "") && !OF_EXACT_BYTES.some((name) => headers.has(name)) &&
    !/\bno-transform\b/i.test(headers.get("cache-control") ?? "");
}

/** Gives a 304 the ETag and Vary of the compressed response, because its headers replace those in the cache. */
function markUnmodified(asked: Headers, headers: Headers): void {
  const tag = compressedTag(headers);
  const isOfCompressed = tag !== undefined && takesGzip(asked) && asked.get("if-none-match")?.includes(tag);
  if (isOfCompressed) headers.set("etag", tag);
  if (isOfCompressed || headers.has("vary")) addVary(headers);
}

/** Returns the ETag for the compressed response; undefined unless the response has a strong ETag. */
function compressedTag(headers: Headers): string | undefined {
  const tag = headers.get("etag");
  return tag?.startsWith('"') && tag.endsWith('"') ? tag.slice(0, -1) + TAG_END : undefined;
}

function addVary(headers: Headers): void {
  if (!/\*|accept-encoding/i.test(headers.get("vary") ?? "")) headers.append("vary", "Accept-Encoding");
}
