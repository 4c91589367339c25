import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { writeJson } from "../../host/home/mod.ts";
import { relayDrainLimitMs } from "./drain_limit.ts";
import { lockUpgrade, upgradeFile } from "./upgrade_files.ts";

eachInHome(() => {});

test.each([
  { when: "before the first upgrade", before: undefined, isLocked: false, seconds: 25 },
  { when: "under this version's guard", before: { problems: [], findings: [] }, isLocked: true, seconds: 25 },
  { when: "under the guard of 0.2.0", before: { problems: [] }, isLocked: true, seconds: 8 },
  { when: "after an upgrade from 0.2.0", before: { problems: [] }, isLocked: false, seconds: 25 },
])("$when, a restart waits $seconds s for a relayed call", ({ before, isLocked, seconds }) => {
  if (before !== undefined) writeJson(upgradeFile("before.json"), before);
  using _lock = isLocked ? lockUpgrade() : undefined;
  expect(relayDrainLimitMs()).toBe(seconds * SECOND);
});
