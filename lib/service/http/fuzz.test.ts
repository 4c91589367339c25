import { expect, test } from "bun:test";
import { tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, mutateBytes, mutateText, SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { filePart } from "./byte_range.ts";
import { ResponseParser } from "./response_parser.ts";
import { FrameError, FrameReader } from "./websocket_frames.ts";

const SEEDS = soakSize(500, 200_000);
const RESPONSES = [
  "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 5\r\nConnection: close, a\r\nA: b\r\n\r\nhello",
  "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nhe\r\n3\r\nllo\r\n0\r\nA: b\r\n\r\n",
];
/** A text in two frames with a ping between them, a binary message with a 16-bit length, and a close. */
const FRAMES = Uint8Array.fromHex("01026865" + "8900" + "80036c6c6f" + "827e00020102" + "880203e8");

function responseOf(chunks: readonly Buffer[]): object | "refused" {
  const parser = new ResponseParser(false);
  try {
    const body = Buffer.concat(chunks.map((chunk) => parser.read(chunk)));
    const { headers = [] } = parser.head ?? {};
    for (let at = 0; at < headers.length; at += 2) new Headers().append(headers[at]!, headers[at + 1]!);
    return { body, head: parser.head, isDone: parser.isDone };
  } catch (error) {
    expect(String(error)).toMatch(/^Error: (?:it|the size|a chunk)/);
    return "refused";
  }
}

function messagesOf(chunks: readonly Buffer[]): string[] {
  const messages: string[] = [];
  const reader = new FrameReader((opcode, payload) => messages.push(`${opcode} ${payload.toHex()}`));
  tolerating(FrameError, () => chunks.forEach((chunk) => reader.read(chunk)));
  return messages;
}

test("a mutated response is read or refused alike, wherever the network splits it", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const bytes = Buffer.from(mutateText(random.pick(RESPONSES), random, ["\n", "\r", ":", "0", "f", "\t"]));
    const at = random.integer(0, bytes.length);
    expect(responseOf([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(responseOf([bytes]));
  });
}, SOAK_LIMIT_MS);

test("mutated WebSocket frames give the same messages, whole or byte by byte", async () => {
  expect(messagesOf([Buffer.from(FRAMES)])).toHaveLength(4);
  await forEachFixedSeed(SEEDS, (random) => {
    const bytes = mutateBytes(FRAMES, random);
    expect(messagesOf(Array.from(bytes, (byte) => Buffer.of(byte)))).toEqual(messagesOf([Buffer.from(bytes)]));
  });
}, SOAK_LIMIT_MS);

test("a mutated range stays within the file", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const sizeBytes = random.pick([0, 1, 15, 100]);
    const { start, end, headers } = filePart(mutateText("bytes=10-19", random, ["-", "0", "9".repeat(400)]), sizeBytes);
    expect([0 <= start && start <= end && end <= sizeBytes, headers.at(-1)]).toEqual([true, `${end - start}`]);
  });
}, SOAK_LIMIT_MS);
