import { ANYONE, MINUTE } from "../../base/mod.ts";
import {
  beforeReleaseOf,
  dataSettings,
  type PackageManifest,
  PROGRAM_FORMAT,
  programSettings,
  releaseSettings,
} from "../../package/mod.ts";

/** A longer start would keep the owner's services from starting, and a longer drain would let replaced code run on. */
const TIMEOUT_MS_MAX = 1 * MINUTE;

/** Returns why a package cannot work as a lent service; undefined if it can. The sandbox does not rely on this. */
export function whyNotLent(manifest: PackageManifest): string | undefined {
  const { command, uses } = programSettings(manifest);
  const called = [...Object.keys(manifest.remoteImports), ...uses];
  const { handles = {}, publishes = {} } = manifest.events ?? {};
  const secrets = [...manifest.secrets ?? [], ...manifest.generatedSecrets ?? []];
  if (dataSettings(manifest) !== undefined || manifest.isSingle) return "it has state, which stays with its author";
  if (manifest.image !== undefined) return "it is an image";
  if (command !== undefined) return "it is a program";
  if (secrets.length > 0 || manifest.hasTemplates) return "it needs secrets or variables";
  if (called.length > 0) return `it calls other services: ${called.join(", ")}`;
  if (manifest.format === PROGRAM_FORMAT) return "it serves HTTP or TCP";
  if (Object.keys(handles).length > 0) return "it handles events";
  if (Object.keys(publishes).length > 0) return "it publishes events";
  if (beforeReleaseOf(manifest) !== undefined) return "it has a before_release command";
  if (manifest.app !== undefined) return "it was built as part of an application";
  if (manifest.stage !== undefined) return "it was built for a stage";
  const { startTimeoutMs, drainTimeoutMs } = releaseSettings(manifest);
  if (Math.max(startTimeoutMs, drainTimeoutMs) > TIMEOUT_MS_MAX) return "its start_timeout or drain_timeout exceeds 1m";
  if (!manifest.allow?.includes(ANYONE)) return `its [cell.access] allow lacks "${ANYONE}"`;
  return undefined;
}
