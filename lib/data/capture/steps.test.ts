import { expect, spyOn, test } from "bun:test";
import { TimeSlice } from "./steps.ts";

test.each([[0, 2], [20, 10], [1000, 20]])(
  "after %d ms of other work, a slice lasts %d ms",
  async (otherMs, sliceMs) => {
    let nowMs = 0;
    using _clock = spyOn(performance, "now").mockImplementation(() => nowMs);
    const slice = new TimeSlice();
    nowMs += 2;
    const turn = slice.after();
    nowMs += otherMs;
    await turn;
    const startMs = nowMs;
    while (slice.after() === undefined) nowMs++;
    expect(nowMs - startMs).toBe(sliceMs);
  },
);
