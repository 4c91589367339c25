import { expect, test } from "bun:test";
import { parseAccessList } from "./access_list.ts";
import { sharesWith } from "./confinement_guard.ts";

test.each([
  ["orders", "orders", true],
  ["orders--*", "orders--pr-1", true],
  ["orders--*", "orders", false],
  ["orders--*", "orders--x--pr-1", false],
  ["orders--*", "orders---pr-1", false],
  ["orders--pr*", "orders--pr--qa", false],
  ["orders--pr*", "orders--pr-1", false],
  ["o*", "orders", false],
  ["*", "orders", false],
])("the pattern %s shares with the confined service %s: %p", (pattern, service, shares) => {
  expect(sharesWith(parseAccessList([pattern]), service)).toBe(shares);
});
