/** Compares a service before a deploy with the service after it. */
import type { DeployChange, DeployPreview } from "../../service/agent_api/mod.ts";
import { orElse } from "../../base/mod.ts";
import type { CapsidSettings } from "../../host/sandbox/mod.ts";
import { packageManifest, releaseSettings, settingTexts, type SettingValues } from "../../project/package/mod.ts";
import { ALWAYS_ALL, IDLE_MS_DEFAULT, type Settings } from "../deployed/mod.ts";
import type { ReleaseCode, ReleaseMarks } from "../state/mod.ts";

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
  // The number of a kept service is `cluster.keep`.
  const isShown = ({ key }: DeployChange): boolean => key !== "instances" || after.cluster === undefined;
  return { service, isNew: before === undefined, changes: changes.filter(isShown) };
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
    ["sandbox", sandboxText(manifest?.capsid, marks)],
    ...texts,
  ]);
}

/** What the sandbox shows a release. The package of an installed one cannot turn it off. */
function sandboxText(capsid: CapsidSettings | undefined, { origin, predatesSandbox }: ReleaseMarks): string {
  if (origin !== undefined) return "own files";
  if (capsid === undefined) return predatesSandbox ? "none" : "whole machine";
  return capsid.sandbox === "off" ? "none" : "own files";
}
