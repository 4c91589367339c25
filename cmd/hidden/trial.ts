import { runLauncher } from "../../lib/host/sandbox/mod.ts";
import { runTrial, TRIAL_LAUNCHER } from "../../lib/package/mod.ts";

/**
 * `cell __trial FOLDER`: loads the npm packages of a service that is being packed, and records the files that they
 * open. With `TRIAL_LAUNCHER` instead of the folder, it launches the trial's sandbox.
 */
export async function main([folder = "", ...launch]: string[]): Promise<void> {
  if (folder === TRIAL_LAUNCHER) runLauncher(launch);
  await runTrial(folder, await import("../../sdk/mod.ts"));
}
