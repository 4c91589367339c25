import { expect, test } from "bun:test";
import type { StoredRelease } from "../../state/mod.ts";
import { crashEntry } from "./failures.ts";

test.each([
  ["lease-lost", "was killed by SIGKILL", true, undefined],
  ["crash", "was killed by SIGKILL", true, 7],
  ["crash", "was killed by SIGKILL", false, undefined],
  ["crash", "was killed by the kernel, since memory was short", true, undefined],
])("%s: a worker %s (needs a lease: %p, fence: %p)", (kind, reason, isLeased, fence) => {
  const release = { number: 1, marks: { isLeased } } as StoredRelease;
  expect(crashEntry({ service: "db", number: 1 }, release, reason, { fenceOf: () => fence })).toMatchObject({ kind });
});
