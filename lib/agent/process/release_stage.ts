import { CellError, orElse, serviceInStage, type Stage, stageSuffix } from "../../base/mod.ts";
import { recordStage, servicesBeforeStages, stageVariables } from "../../host/home/mod.ts";
import { packageManifest } from "../../project/package/mod.ts";

/**
 * Records the deployment stage of a package that is about to run, and returns the stage's environment variables.
 * Ignores a damaged package, which its worker reports. Throws FAILED_PRECONDITION while a process of this node is too
 * old to refuse calls from a stage.
 */
export function prepareStage(service: string, sha256: string): Record<string, string> {
  const manifest = stageSuffix(service) === undefined ? undefined : orElse(() => packageManifest(sha256), undefined);
  if (manifest?.stage !== undefined) assertProductionRefuses(manifest.stage);
  if (manifest !== undefined) recordStage(service, manifest.stage);
  return stageVariables(manifest?.stage);
}

function assertProductionRefuses(stage: Stage): void {
  const old = servicesBeforeStages().filter((name) => serviceInStage(name, stage) !== name);
  if (old.length === 0) return;
  const commands = old.map((name) => `cell restart ${name}`).join("; ");
  throw new CellError(
    "FAILED_PRECONDITION",
    `services of this node still run a cell that is too old to keep a stage out. First: ${commands}`,
  );
}
