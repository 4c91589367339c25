/**
 * A released commit's own tests, unchanged, against today's binary. Today's tests change together with the product, so they
 * cannot show that a released behaviour was lost.
 */
import { copyFileSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildReleasedBinaries, RELEASED_COMMITS } from "../../test/release/previous/released_binary.ts";
import { type Difference, EXPECTED_DIFFERENCES } from "../../test/suite/expected_differences.ts";
import { checkOut } from "./checkout.ts";
import type { Failure } from "./junit_report.ts";
import type { Attempt } from "./run_job.ts";

/** A released commit, and those of its tests that today's binary is expected to fail. */
export interface Release {
  readonly commit: string;
  readonly differences: readonly Difference[];
}

/** The release of this commit, or else the newest. Throws if the commit has no list of differences. */
export function releaseNamed(name: string | undefined): Release {
  const commits = Object.keys(EXPECTED_DIFFERENCES);
  const commit = name || commits.at(-1)!;
  if (!commits.includes(commit)) throw new Error(`RELEASE has to be ${commits.join(" or ")}, not "${commit}"`);
  return { commit, differences: EXPECTED_DIFFERENCES[commit]! };
}

/** Returns the path of a checkout of the release that has the binary and the version of the working directory. */
export async function checkOutRelease({ commit }: Release): Promise<string> {
  // Its stories would build the earlier releases themselves, but they have no network for npm.
  await buildReleasedBinaries(...RELEASED_COMMITS.slice(0, -1));
  const folder = checkOut(commit, commit, "node_modules/.installed");
  const manifest = join(folder, "package.json");
  const binary = join(folder, "dist/cell");
  // Tests compare the binary's version with that of package.json.
  const { version } = JSON.parse(readFileSync("package.json", "utf8"));
  writeFileSync(manifest, readFileSync(manifest, "utf8").replace(/"version": ".*"/, `"version": "${version}"`));
  // The harness would run the release's own sources if one of them were as new as the binary.
  utimesSync(manifest, 0, 0);
  rmSync(binary, { force: true });
  copyFileSync(process.env["CELL_BINARY"] ?? "dist/cell", binary);
  delete process.env["CELL_BINARY"];
  utimesSync(binary, new Date(), new Date());
  return folder;
}

/** Counts the expected failures of an attempt as skipped. */
export function withoutDifferences(attempt: Attempt, differences: readonly Difference[]): Attempt {
  const isExpected = (failure: Failure): boolean =>
    differences.some(({ file, titles }) => file === attempt.job && titles.includes(failure.title));
  const failures = attempt.failures.filter((failure) => !isExpected(failure));
  return { ...attempt, failures, skipped: attempt.skipped + attempt.failures.length - failures.length };
}
