/** The checks of types, format and lint. */
import { BUN } from "./checkout.ts";

/** A command that counts as one test. It runs in the root of the project. */
export interface Check {
  readonly name: string;
  readonly command: readonly string[];
}

/** The exit code of scripts/deno.sh where Deno does not run. */
export const SKIPPED_EXIT_CODE = 77;

const typeCheck = (project: string): string[] => [BUN, "check", "-p", project];

/** All checks. */
export const CHECKS: readonly Check[] = [
  { name: "type check", command: typeCheck(".") },
  { name: "type check of the examples", command: typeCheck("examples") },
  { name: "type check of the dashboard's page", command: typeCheck("lib/gateway/dashboard/page") },
  { name: "formatting", command: ["scripts/deno.sh", "fmt", "--check"] },
  { name: "lint", command: ["scripts/deno.sh", "lint"] },
];
