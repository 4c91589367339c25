import { printJson } from "../terminal/stdout.ts";
import { sourceCommit } from "./source_commit.ts" with { type: "macro" };

/** `cell --version --json`: prints the version, and the commit that the binary was built from. */
export async function printVersionJson(version: string): Promise<void> {
  await printJson({ version, commit: sourceCommit() });
}
