import { launchConfined } from "../../lib/host/sandbox/mod.ts";
import { runTrial, TRIAL_LAUNCHER } from "../../lib/project/package/mod.ts";

/**
 * `cell __trial FOLDER`: loads the npm packages of a service that is being packed, and records what they open. With
 * `TRIAL_LAUNCHER` in the place of the folder, it is the launcher of the trial's sandbox.
 */
export async function main([folder = "", ...launch]: string[]): Promise<void> {
  if (folder === TRIAL_LAUNCHER) launchConfined(launch);
  await runTrial(folder, await import("../../sdk/mod.ts"));
}
