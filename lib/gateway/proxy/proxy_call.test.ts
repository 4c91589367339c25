import { expect, test } from "bun:test";
import { CellError, KIB, MINUTE } from "../../base/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import { ClientWaits } from "./client_waits.ts";
import { ProxyCall } from "./proxy_call.ts";
import { RequestUpload } from "./request_upload.ts";

const BODY = new Uint8Array(2048 * KIB).map((_, index) => index % 251);

function uploadOf(bytes: Uint8Array): RequestUpload {
  const chunks = Array.from(
    { length: bytes.length / (128 * KIB) },
    (_, n) => bytes.slice(n * 128 * KIB, (n + 1) * 128 * KIB),
  );
  return new RequestUpload(
    new ReadableStream({ pull: (stream) => chunks.length > 0 ? stream.enqueue(chunks.shift()!) : stream.close() }),
    MINUTE,
    new ClientWaits(),
  );
}

/** A service whose first instance fails after it has read so many bytes. The second answers with the body. */
function serviceFailingAfter(bytesMax: number, started: boolean): RemoteService {
  let attempts = 0;
  async function* stream(_method: string, [, body]: readonly unknown[]): AsyncGenerator<unknown, void, void> {
    const isFirst = ++attempts === 1;
    let received = Buffer.alloc(0);
    for await (const item of body as AsyncIterable<Uint8Array>) {
      received = Buffer.concat([received, item]);
      if (isFirst && received.length >= bytesMax) throw new CellError("UNAVAILABLE", "gone", { data: { started } });
    }
    yield received;
  }
  return { stream } as RemoteService;
}

function send(service: RemoteService, upload: RequestUpload): Promise<Uint8Array | undefined> {
  return new ProxyCall<Uint8Array>(service, "upload", {}, () => {}).beginWith({}, upload);
}

test.each([1, 320 * KIB])("an upload that an instance refuses after %d bytes goes whole to the next", async (bytes) => {
  expect(Buffer.compare((await send(serviceFailingAfter(bytes, false), uploadOf(BODY)))!, BODY)).toBe(0);
});

test("an upload is not repeated if it may have started, or if its beginning is gone", async () => {
  await expect(send(serviceFailingAfter(1, true), uploadOf(BODY))).rejects.toThrow("gone");
  await expect(send(serviceFailingAfter(1024 * KIB, false), uploadOf(BODY))).rejects.toThrow("gone");
});

test("the body of a client that falls silent or leaves ends with an error", async () => {
  for (const body of [new ReadableStream(), new ReadableStream({ pull: (stream) => stream.error() })]) {
    await expect(Array.fromAsync(new RequestUpload(body, 1, new ClientWaits()).items())).rejects.toThrow(
      "the whole body",
    );
  }
});
