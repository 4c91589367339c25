import { expect, test } from "bun:test";
import { Reply } from "./reply.ts";
import { UnansweredReplies } from "./unanswered_replies.ts";

test("a reply counts until it has a head, or its client has left", () => {
  const unanswered = new UnansweredReplies();
  const [streaming, left, ...others] = Array.from({ length: 200 }, () => new Reply());
  for (const reply of [streaming!, left!, ...others]) unanswered.add(reply);
  for (const reply of others) reply.send(200, []);
  streaming!.start({ status: 200, headers: [] });
  expect(unanswered.hasAny()).toBe(true);
  left!.cancel();
  expect(unanswered.hasAny()).toBe(false);
});
