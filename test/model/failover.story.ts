/** The model checker spin explores every run of `failover.pml` within the bounds below. */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, IS_SOAK, lacksTools, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";

const MODEL = "failover.pml";
const ONE_FAULT = "ONE_FAULT FAULTS=1 CLAIMS=3 ATTEMPTS=4";
const FALSE_ALARMS = "FAULTS=0 CLAIMS=2 ATTEMPTS=2";
const ANY_FAULT = `FAULTS=${IS_SOAK ? 2 : 1} CLAIMS=1 ATTEMPTS=2`;

let folder: string;
eachInFolder((made) => folder = made);
const withSpin = test.skipIf(lacksTools("spin", "gcc"));

/** Returns spin's first complaint, or "none" after a complete search. */
async function violationWith(definitions: string): Promise<string> {
  const needsCycles = definitions.includes("ONE_FAULT");
  copyFileSync(join(import.meta.dir, MODEL), join(folder, MODEL));
  await $`spin -a ${definitions.split(" ").map((one) => `-D${one}`)} ${MODEL}`.cwd(folder).quiet();
  await $`gcc -O1 -w ${needsCycles ? [] : ["-DSAFETY"]} -o pan pan.c`.cwd(folder).quiet();
  const report = await $`./pan -n ${needsCycles ? ["-a"] : []}`.cwd(folder).text();
  const isComplete = report.includes("errors: 0") && !/too small|not completed/.test(report);
  return isComplete ? "none" : /^pan:1: (.*)/m.exec(report)?.[1] ?? report;
}

withSpin.each([1, 2])("after one fault somebody takes over, with min_copies = %d", async (minCopies) => {
  expect(await violationWith(`${ONE_FAULT} MIN_COPIES=${minCopies}`)).toBe("none");
});

withSpin.each([[ANY_FAULT, 1], [ANY_FAULT, 2], [FALSE_ALARMS, 1]])(
  "there are never two owners, and no takeover loses an answered write, with %s and min_copies = %d",
  async (bounds, minCopies) => {
    expect(await violationWith(`${bounds} MIN_COPIES=${minCopies}`)).toBe("none");
  },
  SOAK_LIMIT_MS,
);

withSpin.each([
  ["drops its last follower without hearing the store", "DROPS_UNHEARD", ONE_FAULT, "acceptance cycle"],
  ["has a permit that outlasts its lease", "PERMIT_OUTLASTS_LEASE", ONE_FAULT, "<=1"],
  ["answers alone before the store has agreed", "IGNORES_DOUBT", FALSE_ALARMS, "complete"],
  ["withdraws a record without naming the attempt", "WITHDRAWAL_WITHOUT_ID", FALSE_ALARMS, "complete"],
  ["takes over on the record that it read before its pause", "NO_SECOND_READ", FALSE_ALARMS, "complete"],
])("spin finds the node that %s", async (_, mistake, bounds, complaint) => {
  expect(await violationWith(`${bounds} MIN_COPIES=1 MISTAKE_${mistake}`)).toContain(complaint);
});
