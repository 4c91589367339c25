/** Compares a service before a deploy with the service after it. */
import type { DeployChange, DeployPreview } from "../../service/agent_api/mod.ts";
import { orElse } from "../../base/mod.ts";
import { viewOf } from "../../host/sandbox/mod.ts";
import { packageManifest, releaseSettings, settingTexts, type SettingValues } from "../../project/package/mod.ts";
import { ALWAYS_ALL, IDLE_MS_DEFAULT, type Settings } from "../deployed/mod.ts";
import type { ReleaseCode } from "../state/mod.ts";

/** Stands for the value of a variable. */
const HIDDEN = "(hidden)";

/** One side of the comparison. */
export interface ServiceDescription extends Omit<ReleaseCode, "species"> {
  readonly settings: Partial<Settings>;
  /** Of a kept service, in the fields of `[cell.cluster]`. */
  readonly cluster?: SettingValues["cluster"];
}

/** The preview of a deploy. `before` is undefined for a new service. */
export function previewOf(
  service: string,
  before: ServiceDescription | undefined,
  after: ServiceDescription,
): DeployPreview {
  const changes = [
    ...differences(before === undefined ? new Map() : textsOf(before), textsOf(after)),
    ...differences(new Map(Object.entries(before?.env ?? {})), new Map(Object.entries(after.env))).map((change) => ({
      key: `env.${change.key}`,
      before: change.before === null ? null : HIDDEN,
      after: change.after === null ? null : HIDDEN,
    })),
  ];
  return { service, isNew: before === undefined, changes };
}

function differences(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): DeployChange[] {
  return [...new Set([...after.keys(), ...before.keys()])]
    .map((key) => ({ key, before: before.get(key) ?? null, after: after.get(key) ?? null }))
    .filter((change) => change.before !== change.after);
}

function textsOf({ package: sha256, marks, settings, cluster }: ServiceDescription): Map<string, string> {
  const { replicas, minReplicas, maxReplicas, idleMs, rules, swap } = settings;
  // A deploy is the cure for a damaged package, so it must not fail for one.
  const manifest = orElse(() => packageManifest(sha256), undefined);
  const view = viewOf({ settings: manifest?.capsid, isInstalled: marks.origin !== undefined });
  const texts = settingTexts({
    service: {
      swap: swap === "auto" ? undefined : swap,
      isPublic: manifest?.isPublic,
      minReplicas: minReplicas === ALWAYS_ALL ? undefined : minReplicas,
      maxReplicas,
      idleMs: idleMs === IDLE_MS_DEFAULT ? undefined : idleMs,
    },
    settings: releaseSettings(manifest ?? {}),
    scaling: rules,
    access: { allow: manifest?.allow },
    routing: manifest?.routing?.own,
    overload: manifest?.routing,
    capsid: manifest?.capsid,
    limits: manifest?.capsid?.limits,
    cluster,
  });
  return new Map([
    ["package", sha256],
    ...replicas === undefined ? [] : [["instances", String(replicas)] as const],
    ["sandbox", view === "own" ? "own files" : marks.predatesSandbox ? "none" : "whole machine"],
    ...texts,
  ]);
}
