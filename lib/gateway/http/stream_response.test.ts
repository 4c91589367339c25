import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { JSON_LINES, serverSentEvents, streamResponse } from "./stream_response.ts";

test("a silent stream sends a comment, or a blank between JSON lines, until its client leaves", async () => {
  for (const [format, heartbeat] of [[serverSentEvents(false), ": waiting\n\n"], [JSON_LINES, " "]] as const) {
    const results = [Promise.resolve("1")];
    let isCancelled = false;
    const call = { next: () => results.pop() ?? new Promise<never>(() => {}), cancel: () => void (isCancelled = true) };
    let text = "";
    for await (const chunk of (await streamResponse(call, format, 1)).body!) {
      text += Buffer.from(chunk).toString();
      if (text.endsWith(heartbeat.repeat(3))) break;
    }
    expect([text.includes(format.item("1")), isCancelled]).toEqual([true, true]);
  }
});

test("a call that fails before its first item throws, so that it gets a status", async () => {
  const call = { next: () => Promise.reject(new CellError("NOT_FOUND", "no such shelf")), cancel: () => {} };
  await expect(streamResponse(call, JSON_LINES)).rejects.toThrow("no such shelf");
});

test("only an idempotent stream that lost its instance lets EventSource reconnect", () => {
  const ends = (isIdempotent: boolean, code: "UNAVAILABLE" | "ABORTED") =>
    serverSentEvents(isIdempotent).failure(new CellError(code, "")).includes("event: end");
  expect([ends(true, "UNAVAILABLE"), ends(true, "ABORTED"), ends(false, "UNAVAILABLE")]).toEqual([false, true, true]);
});
