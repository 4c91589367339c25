import { expect, test } from "bun:test";
import { TestAuthor } from "../../registry/core/testing/test_author.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { authorOfService } from "./service_author.ts";

const [DEPLOYED, OTHER, ABSENT] = ["a".repeat(64), "b".repeat(64), "c".repeat(64)];
const publisher = (name: string, sha256: string): TestAuthor =>
  TestAuthor.named(name).release("exchange", { package: sha256, open: { anyHost: false } });
const authorOf = (sha256: string, ...trusted: TestAuthor[]): string | undefined =>
  authorOfService(
    "exchange",
    new Map(trusted.map(({ authority, history }) => [authority, history])),
    ([one]) => one!.package === ABSENT ? undefined : one!.package === sha256,
  );

test("publishing a service's name does not make its author", async () => {
  await using _home = new TestHome();
  expect(authorOf(DEPLOYED, publisher("mallory", OTHER))).toBeUndefined();
});

test("the first publisher of the package stays the author, through copies, changes and distrust", async () => {
  await using _home = new TestHome();
  const [alice, mallory] = [publisher("alice", DEPLOYED), publisher("mallory", DEPLOYED)];
  expect(authorOf(DEPLOYED, mallory, alice)).toBeUndefined();
  expect(authorOf(DEPLOYED, mallory, publisher("alice", ABSENT))).toBeUndefined();
  expect(authorOf(DEPLOYED, alice)).toBe(alice.authority);
  expect(authorOf(DEPLOYED, mallory, alice)).toBe(alice.authority);
  expect(authorOf(OTHER, mallory, alice)).toBe(alice.authority);
  expect(authorOf(DEPLOYED, mallory)).toBeUndefined();
});
