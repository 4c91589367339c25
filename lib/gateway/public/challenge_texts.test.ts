import { expect, test } from "bun:test";
import { settled } from "../../base/testing/mod.ts";
import { AgentFeed } from "../feed/mod.ts";
import { challengeTexts, QUERIES_WAITING_MAX } from "./challenge_texts.ts";

test("of a flood of TXT queries, only a bounded number waits for the agent", async () => {
  const stopping = new AbortController();
  const feed = new AgentFeed(stopping.signal, () => Promise.resolve(undefined));
  const textsOf = challengeTexts(feed, stopping.signal);
  const answers = Array.from({ length: 4 * QUERIES_WAITING_MAX }, textsOf);
  await settled();
  const { waiting } = feed.changed;
  stopping.abort();
  expect(waiting).toBe(QUERIES_WAITING_MAX);
  expect((await Promise.all(answers)).flat()).toEqual([]);
});
