import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { markNested, markUnserved } from "../call_conventions/mod.ts";
import { connect, failure, unary, VOID } from "../testing/test_service.ts";

test.each([
  ["a plain Error", true, new Error("no disk")],
  ["a thrown text", true, "no disk"],
  ["a call that has used its retries", true, markNested(new CellError("UNAVAILABLE", "busy"), true)],
  ["a call of a stopped service", true, markUnserved(new CellError("FAILED_PRECONDITION", "stopped"), "notes")],
  ["a forbidden call", false, markUnserved(new CellError("PERMISSION_DENIED", "no"), "notes")],
  ["a final error", false, new CellError("FAILED_PRECONDITION", "closed", { cause: new Error("no disk") })],
  ["a final UNKNOWN", false, new CellError("UNKNOWN", "closed")],
  ["a final UNAVAILABLE", false, new CellError("UNAVAILABLE", "closed", { retryable: false })],
])("%s two services below a handler has the event retried: %p", async (_, isRetried, thrown) => {
  await using last = connect({ run: unary([], VOID, () => Promise.reject(thrown)) });
  await using middle = connect({ run: unary([], VOID, () => last.client.call("run", [])) });
  await using first = connect({ run: unary([], VOID, () => middle.client.call("run", [])) });
  const event = { id: "event-one", attempt: 1, publishedAt: 1 };
  expect((await failure(first.client.call("run", [], { event }))).retryable).toBe(isRetried);
  expect((await failure(first.client.call("run", []))).retryable).toBe(false);
});
