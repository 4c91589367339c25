import { CellError, orElse, serviceInStage, type Stage } from "../../base/mod.ts";
import { appVariables, recordPrefix, recordStage, servicesBeforeStages, stageVariables } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";

/**
 * Records the stage and the prefix of a package that is about to run, and returns their environment variables.
 * Ignores a damaged package, which its worker reports. Throws FAILED_PRECONDITION while a process of this node is too
 * old to refuse calls from a stage.
 */
export function prepareStage(service: string, sha256: string): Record<string, string> {
  // Both put a hyphen into the name, so other manifests need not be read.
  const manifest = service.includes("-") ? orElse(() => packageManifest(sha256), undefined) : undefined;
  if (manifest === undefined) return {};
  if (manifest.stage !== undefined) assertProductionRefuses(manifest.stage);
  recordStage(service, manifest.stage);
  recordPrefix(service, manifest.app);
  return { ...stageVariables(manifest.stage), ...appVariables(manifest.app) };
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
