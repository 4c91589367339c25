import { errorCode, SECOND } from "../../base/mod.ts";
import { runChild } from "../../host/sys/mod.ts";

const GIT_MS_MAX = 5 * SECOND;

/** Runs a query of git in a folder. Returns undefined if git fails, or cannot be started. */
export async function gitOutput(cwd: string, args: readonly string[]): Promise<string | undefined> {
  if (Bun.which("git") === null) return undefined;
  const command = ["git", "--no-optional-locks", "-c", "core.fsmonitor=false", ...args];
  const outcome = await runChild(command, { cwd, timeout: GIT_MS_MAX }).catch((error: unknown): undefined => {
    if (errorCode(error) === undefined) throw error;
  });
  return outcome?.exitCode === 0 ? outcome.stdout : undefined;
}
