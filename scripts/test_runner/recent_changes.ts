/** Reads from the git history what changed recently, and which tests came with earlier changes of the same files. */
import { DAY, SECOND } from "../../lib/base/mod.ts";
import { git } from "./checkout.ts";

/** A commit is recent if it is at most this much older than HEAD. */
const RECENT_MS = DAY;
/** A larger commit, such as a renaming, does not show which test belongs to which source. */
const FOCUSED_FILES_MAX = 12;

interface Commit {
  readonly atMs: number;
  /** The changed files, by their paths in HEAD. */
  readonly files: string[];
}

/**
 * Returns for each recent commit, the newest first, its files and the regression tests of its sources. Those are the tests
 * that any commit changed together with one of these sources.
 */
export function recentChanges(log: string = readLog()): string[][] {
  const commits = commitsOf(log);
  const focused = commits.map(({ files }) => files).filter((files) => files.length <= FOCUSED_FILES_MAX);
  const isTest = (file: string): boolean => /\.(test|story)\.ts$/.test(file);
  return commits.filter(({ atMs }) => atMs >= commits[0]!.atMs - RECENT_MS).map(({ files }) => {
    const sources = new Set(files.filter((file) => /^(cmd|lib|sdk)\//.test(file) && !isTest(file)));
    const related = focused.filter((others) => others.some((file) => sources.has(file)));
    return [...new Set([...files.filter(isTest), ...related.flat().filter(isTest), ...files])];
  });
}

function readLog(): string {
  // The first commit of a shallow clone would seem to change every file.
  const settings = ["-c", "log.showRoot=false", "-c", "core.quotePath=false"];
  return git(...settings, "log", "--date-order", "--find-renames", "-l0", "--name-status", "--format=%x00%ct");
}

function commitsOf(log: string): Commit[] {
  const renamed = new Map<string, string>();
  return log.split("\0").slice(1).map((text) => {
    const [seconds, ...lines] = text.split("\n").filter(Boolean);
    const files = lines.map((line) => {
      const [, before = "", after = before] = line.split("\t");
      const current = renamed.get(after) ?? after;
      renamed.set(before, current);
      return current;
    });
    return { atMs: Number(seconds) * SECOND, files };
  });
}
