/** `cell __restore STEP`: one step of a restore, as the agent's user or in a drill. Its request is JSON on stdin. */
import {
  downloadRestore,
  forgetDownloads,
  planRestore,
  printAnswer,
  restoreCluster,
  type RestoreRequest,
} from "../../lib/backup/cluster/restore/mod.ts";
import { rehearseSteps } from "../node/drill.ts";
import { awaitRestoredServices } from "../node/restored_services.ts";
import { startAgent } from "../node/start_agent.ts";

const STEPS: Readonly<Record<string, (request: RestoreRequest) => Promise<unknown>>> = {
  plan: (request) => planRestore(request),
  download: downloadRestore,
  decline: forgetDownloads,
  replace: (request) => restoreCluster(request, false),
  await: awaitRestoredServices,
  // The sandbox ends all processes when this one exits.
  drill: () => startAgent().then(rehearseSteps).then(awaitRestoredServices),
};

/** Runs the step. */
export function main([step = ""]: string[]): Promise<void> {
  return printAnswer(async () => await STEPS[step]!(await Bun.stdin.json()));
}
