import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { digestOf } from "../format/mod.ts";
import { blobPath, type BlobSource, fetchBlob, hasBlob, receivedBytes } from "./mod.ts";

const TEXT = "0123456789";
const BLOB = { digest: digestOf(Buffer.from(TEXT)), size: TEXT.length };
let offsets: number[];
eachInHome(() => offsets = []);

function source(text: string, bytesPerTransfer = Infinity): BlobSource {
  return {
    name: text,
    async *read(_, offset): AsyncGenerator<Uint8Array> {
      offsets.push(offset);
      yield Buffer.from(text.slice(offset, offset + bytesPerTransfer));
      if (offset + bytesPerTransfer < text.length) throw new Error("the connection broke");
    },
  };
}

test("a transfer continues after a broken connection, and in a later call", async () => {
  expect((await rejection(fetchBlob(BLOB, [source("012")]))).code).toBe("UNAVAILABLE");
  await fetchBlob(BLOB, [source(TEXT, 4)]);
  expect([offsets, readFileSync(blobPath(BLOB.digest), "utf8")]).toEqual([[0, 3, 3, 7], TEXT]);
});

test("the wrong bytes of one source do not count against the next", async () => {
  await fetchBlob(BLOB, [source("xxx"), source(TEXT)]);
  expect(offsets).toEqual([0, 3, 3, 0]);
});

test.each(["012345678x", `${TEXT}more`])("the bytes %s are refused and not kept", async (text) => {
  expect((await rejection(fetchBlob(BLOB, [source(text)]))).code).toBe("DATA_LOSS");
  expect([hasBlob(BLOB.digest), receivedBytes(BLOB.digest)]).toEqual([false, 0]);
});

test("no source is asked for a blob that does not fit, or whose digest is a path", async () => {
  expect((await rejection(fetchBlob({ ...BLOB, size: 2 ** 52 }, [source(TEXT)]))).code).toBe("RESOURCE_EXHAUSTED");
  expect((await rejection(fetchBlob({ digest: "sha256:../x" }, [source(TEXT)]))).code).toBe("INVALID_ARGUMENT");
  expect(offsets).toEqual([]);
});
