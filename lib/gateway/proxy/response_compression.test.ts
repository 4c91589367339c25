import { expect, test } from "bun:test";
import { constants, gunzipSync } from "node:zlib";
import * as fc from "fast-check";
import { GZIP_BYTES_MIN, gzipEncoder, negotiateGzip, withProgramTags } from "./response_compression.ts";

type Fields = Record<string, string>;

function negotiated(fields: Fields, asked: Fields = {}, status = 200, bytes = GZIP_BYTES_MIN): Fields | false {
  const headers = new Headers({ "content-type": "text/html", ...fields });
  return negotiateGzip(new Headers({ "accept-encoding": "gzip", ...asked }), status, headers, bytes) &&
    headers.toJSON();
}

test.each(["text/css", "application/json; charset=utf-8", "image/svg+xml", "application/x-ndjson"])(
  "%s is compressed",
  (type) => {
    const kept = { "content-type": type, etag: 'W/"1"' };
    expect(negotiated({ ...kept, vary: "Origin", "accept-ranges": "bytes", "content-length": "1024" }))
      .toEqual({ ...kept, vary: "Origin, Accept-Encoding", "content-encoding": "gzip" });
  },
);

test.each<Fields>([
  { "content-type": "text/event-stream" },
  { "content-type": "image/png" },
  { "content-type": "application/vnd.openxmlformats-officedocument.wordprocessingml.document" },
  { "content-encoding": "br" },
  { "content-digest": "sha-256=:x:" },
  { "cache-control": "private, No-Transform" },
])("a response with %j stays as it is", (fields) => expect(negotiated(fields)).toBe(false));

test("ranges, short bodies and the answers to clients without gzip stay as they are", () => {
  expect(negotiated({}, {}, 206)).toBe(false);
  expect(negotiated({}, { range: "bytes=5-" })).toBe(false);
  expect(negotiated({}, {}, 200, GZIP_BYTES_MIN - 1)).toBe(false);
  expect(negotiated({}, { "accept-encoding": "br, gzip;q=0" })).toBe(false);
});

test("If-Match gets the program's ETag, and If-Range does not", () => {
  const fields = { "if-match": '"1-cell-gzip", "2"', "if-range": '"1-cell-gzip"' };
  const head = { method: "PUT", target: "/", address: "", headers: Object.entries(fields).flat() };
  expect(withProgramTags(head, new Headers(fields)).headers).toEqual([
    "if-match",
    '"1", "2"',
    "if-range",
    '"1-cell-gzip"',
  ]);
});

test("after each part, a client can unpack all bytes so far", async () => {
  await fc.assert(fc.property(fc.array(fc.uint8Array({ minLength: 1 })), fc.uint8Array(), (parts, last) => {
    const encode = gzipEncoder();
    const sent: Uint8Array[] = [];
    for (const bytes of parts) {
      sent.push(encode({ bytes, isLast: false }));
      const unpacked = gunzipSync(Buffer.concat(sent), { finishFlush: constants.Z_SYNC_FLUSH });
      expect(unpacked).toEqual(Buffer.concat(parts.slice(0, sent.length)));
    }
    sent.push(encode({ bytes: last, isLast: true }));
    expect(gunzipSync(Buffer.concat(sent))).toEqual(Buffer.concat([...parts, last]));
  }));
});

test("a page of another site gets no compressed answer with the visitor's cookie", () => {
  const asked: Fields[] = [{ cookie: "a=1" }, { "sec-fetch-site": "cross-site" }, {
    cookie: "a=1",
    "sec-fetch-site": "cross-site",
  }];
  expect(asked.map((one) => negotiated({}, one) !== false)).toEqual([true, true, false]);
});
