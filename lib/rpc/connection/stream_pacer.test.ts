import { expect, test } from "bun:test";
import { KIB } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { bodyBytesOf, STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";
import { until } from "../testing/test_service.ts";
import { OutgoingStream } from "./outgoing_stream.ts";
import { PushedStream } from "./pushed_stream.ts";
import { SendWindow } from "./send_window.ts";

const BODY = crypto.getRandomValues(new Uint8Array(60 * KIB));

/** A window that is full until `open` answers its pings. */
function fullWindow(): { window: SendWindow; open(): void } {
  let pings = 0;
  const window = new SendWindow(() => void pings++, () => 0);
  window.admit(STREAM_WINDOW_BYTES, () => {});
  const open = (): void => {
    for (; pings > 0; pings--) window.onPong();
  };
  return { window, open };
}

function outgoing<Item>(window: SendWindow): { stream: OutgoingStream; sent: Item[] } {
  const sent: Item[] = [];
  const sendItem = (item: unknown): number => (sent.push(item as Item), bodyBytesOf(item));
  return {
    stream: new OutgoingStream({ link: { writable: true } as Link, whenWritable() {}, sendItem }, window),
    sent,
  };
}

function respond(window: SendWindow, bytes: Uint8Array) {
  const { stream, sent } = outgoing<{ head?: string; bytes: Uint8Array; isLast: boolean }>(window);
  const source = new PushedStream();
  const ends: boolean[] = [];
  stream.follow(source, (hasEnded) => ends.push(hasEnded));
  source.push({ head: "head", bytes, isLast: true }, bytes.length);
  source.end();
  return { stream, sent, ends };
}

test("a short response passes a full window, and a long one follows in pieces with one head and one end", () => {
  const { window, open } = fullWindow();
  const long = respond(window, BODY);
  expect(respond(window, BODY.subarray(0, KIB)).ends).toEqual([true]);
  expect([long.sent, long.ends]).toEqual([[], []]);
  open();
  expect(long.sent.length).toBeGreaterThan(2);
  expect(long.sent.findLastIndex(({ head }) => head === "head")).toBe(0);
  expect(long.sent.findIndex(({ isLast }) => isLast)).toBe(long.sent.length - 1);
  expect(Buffer.concat(long.sent.map(({ bytes }) => bytes)).equals(BODY)).toBe(true);
  expect(long.ends).toEqual([true]);
});

test("an upload waits for the window, and keeps its bytes and its empty items", async () => {
  const { window, open } = fullWindow();
  const { stream, sent } = outgoing<Uint8Array>(window);
  const run = stream.run([BODY.subarray(0, 1), BODY.subarray(1), new Uint8Array()]);
  await until(() => sent.length === 1);
  open();
  expect(await run).toBe(true);
  expect(Buffer.concat(sent).equals(BODY)).toBe(true);
  expect(sent.findIndex(({ length }) => length === 0)).toBe(sent.length - 1);
});

test("streams that wait for the window stop at once, and send nothing when it opens", async () => {
  const { window, open } = fullWindow();
  const response = respond(window, BODY);
  const upload = outgoing(window);
  const run = upload.stream.run([BODY.subarray(0, 1), BODY]);
  await until(() => upload.sent.length === 1);
  response.stream.stop();
  upload.stream.stop();
  expect([response.ends, await run]).toEqual([[false], false]);
  open();
  expect([response.sent.length, upload.sent.length, response.ends.length]).toEqual([0, 1, 1]);
});
