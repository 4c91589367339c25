/** The checks of types, format and lint. `bun scripts/test_runner/static_checks.ts` runs them alone. */
import { skipsWithout } from "../../lib/base/testing/missing_tools.ts";
import type { Outcome } from "./pass_fail_counts.ts";

/** A command that counts as one test. It runs in the root of the project. */
export interface Check {
  readonly title: string;
  readonly command: readonly string[];
}

/** The exit code of scripts/deno.sh where Deno does not run. */
const SKIPPED_EXIT_CODE = 77;

const typeCheck = (project: string): string[] => [process.execPath, "check", "-p", project];

/** All checks. */
export const CHECKS: readonly Check[] = [
  { title: "type check", command: typeCheck(".") },
  { title: "type check of the examples", command: typeCheck("examples") },
  { title: "type check of the dashboard's page", command: typeCheck("lib/gateway/dashboard/page") },
  { title: "cores pass deno check", command: ["scripts/check-cores.sh"] },
  { title: "formatting", command: ["scripts/deno.sh", "fmt", "--check"] },
  { title: "lint", command: ["scripts/deno.sh", "lint"] },
];

/** Runs a check and prints its result, with the command's output if it failed. */
export function runCheck({ title, command }: Check): Outcome {
  const { success, exitCode, stdout, stderr } = Bun.spawnSync([...command], { stdio: ["ignore", "pipe", "pipe"] });
  if (exitCode === SKIPPED_EXIT_CODE && skipsWithout("a Deno that runs on this machine")) {
    console.log(`skip ${title}`);
    return { passed: 0, failed: 0, skipped: 1 };
  }
  console.log(`${success ? "ok  " : "FAIL"} ${title}`);
  if (success) return { passed: 1, failed: 0, skipped: 0 };
  console.log(`${stdout}${stderr}`);
  return { passed: 0, failed: 1, skipped: 0, failures: [title] };
}

if (import.meta.main) process.exit(CHECKS.map(runCheck).some(({ failed }) => failed > 0) ? 1 : 0);
