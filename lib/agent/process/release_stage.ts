import { orElse } from "../../base/mod.ts";
import { appVariables, recordPrefix, recordStage, stageVariables } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";

/**
 * Records the stage and the prefix of a package that is about to run, and returns their environment variables.
 * Ignores a damaged package, which its worker reports.
 */
export function prepareStage(service: string, sha256: string): Record<string, string> {
  // Both put a hyphen into the name, so other manifests need not be read.
  const manifest = service.includes("-") ? orElse(() => packageManifest(sha256), undefined) : undefined;
  if (manifest === undefined) return {};
  recordStage(service, manifest.stage);
  recordPrefix(service, manifest.app);
  return { ...stageVariables(manifest.stage), ...appVariables(manifest.app) };
}
