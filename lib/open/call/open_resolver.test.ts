import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { rejection } from "../../base/testing/mod.ts";
import { nodeFile } from "../../host/home/mod.ts";
import { storeHistory } from "../../registry/authors/mod.ts";
import { TestAuthor } from "../../registry/core/testing/test_author.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { ADDRESSES_MAX, OpenResolver, someOf } from "./open_resolver.ts";

test("a flood of announcements is bounded, and does not hide the same hosts every time", () => {
  const addresses = Array.from({ length: 1000 }, (_, index) => `192.0.2.1:${index + 1}`);
  expect(someOf(addresses)).toHaveLength(ADDRESSES_MAX);
  expect(someOf(addresses)).not.toEqual(someOf(addresses));
});

test("a relay that makes guests up hides neither the direct hosts nor the first guests of another relay", () => {
  const guestsOf = (relay: string, length: number): string[] =>
    Array.from({ length }, (_, index) => `${relay}/${index.toString(16).padStart(8, "0")}`);
  const honest = guestsOf("192.0.2.3:9047", 32);
  const chosen = someOf(["192.0.2.1:9046", ...guestsOf("192.0.2.2:9047", 256), ...honest]);
  expect(chosen).toHaveLength(ADDRESSES_MAX);
  expect(chosen).toEqual(expect.arrayContaining(["192.0.2.1:9046", ...honest.slice(0, 8)]));
});

test("a history that is older than max_age is refused", async () => {
  await using _home = new TestHome();
  const author = TestAuthor.named("alice").release("exchange", { open: { anyHost: false } });
  await storeHistory(author.history);
  writeFileSync(nodeFile(), '[node]\nid = "bob"\n[registry]\nmax_age = "5s"\n');
  const error = await rejection(new OpenResolver(() => {}).resolve(author.authority, "exchange", false));
  expect(error.message).toContain("max_age");
});

test("a release that is private or withdrawn is not resolved", async () => {
  await using _home = new TestHome();
  const author = TestAuthor.named("alice").release("private")
    .release("gone", { open: { anyHost: false } }).withdraw("gone", 1);
  await storeHistory(author.history);
  for (const service of ["private", "gone"]) {
    const error = await rejection(new OpenResolver(() => {}).resolve(author.authority, service, false));
    expect(error).toMatchObject({ code: "NOT_FOUND", message: expect.stringContaining("has no open release") });
  }
});
