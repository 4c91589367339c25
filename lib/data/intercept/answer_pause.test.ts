import { expect, test } from "bun:test";
import { AnswerPause } from "./answer_pause.ts";

/** Thread 1 has synced for 16 ms, until the time 5000. Then `thread` writes. */
function afterSync(thread: number, answeredAtMs = 4980, writtenAtMs = 5000): AnswerPause {
  const pause = new AnswerPause();
  pause.onAnswer(answeredAtMs);
  pause.onSynced(1, 4984, 5000);
  pause.onWrite(thread, writtenAtMs);
  return pause;
}

test("only the first write after a sync waits, until the answers end", () => {
  const pause = afterSync(2);
  pause.onAnswer(5001);
  expect([pause.isOn(5002), pause.isOn(5003)]).toEqual([true, false]);
  pause.onWrite(2, 5003);
  expect(pause.isOn(5003)).toBeFalse();
});

test("endless answers delay a write for only as long as the sync took", () => {
  const pause = afterSync(2);
  pause.onAnswer(5015);
  expect([pause.isOn(5015), pause.isOn(5016)]).toEqual([true, false]);
});

test("the thread that has synced, a program without answers, and a later write do not wait", () => {
  expect(afterSync(1).isOn(5000)).toBeFalse();
  expect(afterSync(2, 0).isOn(5000)).toBeFalse();
  expect(afterSync(2, 4980, 5020).isOn(5020)).toBeFalse();
});
