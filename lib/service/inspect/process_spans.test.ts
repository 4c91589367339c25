import { expect, test } from "bun:test";
import { type RecordedSpan, SPANS_PER_PROCESS_MAX } from "../../rpc/recording/mod.ts";
import { checkedSpans, SPAN_TEXT_MAX } from "./process_spans.ts";

const SPAN: RecordedSpan = {
  id: "12345678",
  parent: null,
  kind: "handler",
  service: "shop",
  name: "buy",
  isStream: false,
  startMs: 1,
  durationMs: 2,
  code: "OK",
};

test("only well-formed spans of a process are kept, and only their known fields", () => {
  const faults = [{ id: 3 }, { parent: "" }, { kind: "x" }, { name: "n".repeat(SPAN_TEXT_MAX + 1) }, { startMs: NaN }];
  expect(checkedSpans([null, "text", ...faults.map((fault) => ({ ...SPAN, ...fault })), { ...SPAN, more: 1 }])).toEqual(
    [SPAN],
  );
  expect(checkedSpans({})).toEqual([]);
  expect(checkedSpans(Array(2000).fill(SPAN))).toHaveLength(SPANS_PER_PROCESS_MAX);
});
