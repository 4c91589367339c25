/** Compares a service before a deploy with the service after it. */
import { type DeployChange, type DeployPreview, UNKNOWN_VALUE } from "../../service/agent_api/mod.ts";
import { orElse, parseBoolean } from "../../base/mod.ts";
import {
  dataSettings,
  type PackageManifest,
  packageManifest,
  pinnedText,
  programSettings,
  releaseSettings,
  roleOf,
  settingTexts,
  type SettingValues,
} from "../../package/mod.ts";
import { ALWAYS_ALL, IDLE_MS_DEFAULT, type Settings } from "../deployed/mod.ts";
import type { ReleaseCode, ReleaseMarks } from "../../state/mod.ts";

/** The placeholder that is shown instead of a variable's value. */
const HIDDEN = "(hidden)";

const COMPARED = ["isPublic", "settings", "allow", "routing", "capsid", "image", "sidecarImages", "variables"] as const;

/** The part of a package's manifest that a preview compares. */
export interface ComparedManifest extends Partial<Pick<PackageManifest, typeof COMPARED[number]>> {
  readonly writable?: string[];
}

/** A service before or after a deploy. */
export interface ServiceDescription extends Omit<ReleaseCode, "species"> {
  readonly settings: Partial<Settings>;
  /** The `[cell.cluster]` settings of a service with placement. */
  readonly cluster?: SettingValues["cluster"];
  /** The manifest, if the package is on another node. */
  readonly manifest?: ComparedManifest | undefined;
}

/** The facts of a deploy that its preview warns of. */
export interface PreviewNotes {
  /** The names of the service's secrets after the deploy. */
  readonly secrets?: readonly string[];
  /** Whether the deploy replaces a release on trial whose variables differ from those that are carried over. */
  readonly dropsUntried?: boolean;
}

/**
 * Returns the compared part of a manifest; undefined if it is unreadable. A deploy repairs a damaged package, so its
 * preview must not fail.
 */
export function comparedManifest(sha256: string): ComparedManifest | undefined {
  const manifest = orElse(() => packageManifest(sha256), undefined);
  if (manifest === undefined) return undefined;
  const compared = Object.fromEntries(COMPARED.filter((key) => manifest[key]).map((key) => [key, manifest[key]]));
  return { ...compared, ...manifest.tree?.declared && { writable: manifest.tree.declared.toSorted() } };
}

/** The preview of a deploy. `before` is undefined for a new service. */
export function previewOf(
  service: string,
  before: ServiceDescription | undefined,
  after: ServiceDescription,
  { secrets = [], dropsUntried }: PreviewNotes = {},
): DeployPreview {
  const variablesOf = (env = {}) => new Map(Object.entries<string>(env).filter(([name]) => !secrets.includes(name)));
  const warnings = [
    ...secrets.filter((name) => Object.hasOwn(after.env, name)).map((name) =>
      `${service}: the secret ${name} wins over the variable of that name. To use the variable: cell secret rm ${service} ${name}`
    ),
    ...dropsUntried
      ? [`${service} gets the variables of the last release that passed, not those of the release on trial`]
      : [],
  ];
  const changes = [
    ...differences(before === undefined ? new Map() : textsOf(before), textsOf(after)),
    ...differences(variablesOf(before?.env), variablesOf(after.env)).map((change) => ({
      key: `env.${change.key}`,
      before: change.before === null ? null : HIDDEN,
      after: change.after === null ? null : HIDDEN,
    })),
  ];
  // The instance count of a service with placement is shown as `cluster.keep`.
  const isShown = ({ key }: DeployChange): boolean => key !== "instances" || after.cluster === undefined;
  const preview = { service, isNew: before === undefined, changes: changes.filter(isShown), warnings };
  const role = roleOf(after.package);
  if (role === undefined) return { ...preview, ...before && nextWorkflowsOf(before.package, after.package) };
  // An unset variable may be on by default.
  const rankOf = (value = ""): number => [false, undefined, true].indexOf(parseBoolean(value.trim()));
  const names = before === undefined ? [] : [...variablesOf({ ...before.env, ...after.env }).keys()];
  return { ...preview, role, turnsOff: names.filter((name) => rankOf(after.env[name]) < rankOf(before?.env[name])) };
}

function nextWorkflowsOf(before: string, after: string): Pick<DeployPreview, "nextWorkflows"> {
  const workflowsOf = (sha256: string) => orElse(() => packageManifest(sha256), undefined)?.keyed?.workflows;
  if (before === after || workflowsOf(before) === undefined) return {};
  return { nextWorkflows: JSON.stringify(workflowsOf(after) ?? {}) };
}

function differences(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): DeployChange[] {
  return [...new Set([...after.keys(), ...before.keys()])]
    .map((key) => ({ key, before: before.get(key) ?? null, after: after.get(key) ?? null }))
    .filter((change) => change.before !== change.after);
}

function textsOf(description: ServiceDescription): Map<string, string> {
  const { package: sha256, marks, settings, cluster, manifest = comparedManifest(sha256) } = description;
  const { replicas, minReplicas, maxReplicas, idleMs, rules, swap } = settings;
  const { http, isTcp, image, ports = {}, ...program } = programSettings(manifest ?? {});
  const data = dataSettings(manifest ?? {});
  const opened = Object.entries(ports).filter(([port]) => !marks.origin || marks.origin.ports?.includes(Number(port)));
  const texts = settingTexts({
    service: {
      swap: swap === "auto" ? undefined : swap,
      isPublic: manifest?.isPublic,
      writable: manifest?.writable,
      minReplicas: minReplicas === ALWAYS_ALL ? undefined : minReplicas,
      maxReplicas,
      idleMs: idleMs === IDLE_MS_DEFAULT ? undefined : idleMs,
    },
    settings: releaseSettings(manifest ?? {}),
    program: { ...program, command: program.command?.length ? program.command : undefined },
    image: image && {
      ...image,
      reference: pinnedText(image.reference, manifest?.image),
      sidecars: image.sidecars && Object.fromEntries(
        Object.entries(image.sidecars).map(([name, one]) => [
          name,
          "image" in one ? { ...one, image: pinnedText(one.image, manifest?.sidecarImages?.[name]) } : one,
        ]),
      ),
      volumes: image.volumes.length > 0 ? image.volumes : undefined,
      mounts: Object.keys(image.mounts).length > 0 ? image.mounts : undefined,
      [isTcp ? "tcpPort" : "httpPort"]: image.port,
    },
    data,
    http: marks.origin === undefined ? http : { ...http, hosts: marks.origin.hosts, redirectFrom: undefined },
    scaling: rules,
    access: { allow: manifest === undefined ? UNKNOWN_VALUE : manifest.allow },
    routing: manifest?.routing?.own,
    overload: manifest?.routing,
    capsid: manifest?.capsid,
    limits: manifest?.capsid?.limits,
    cluster,
  });
  return new Map([
    ["package", sha256],
    ...replicas === undefined ? [] : [["instances", String(replicas)] as const],
    ["sandbox", sandboxText(manifest, marks)],
    ...http === undefined ? [] : [["http", "on"] as const],
    ...isTcp ? [["tcp", "on"] as const] : [],
    ...opened.length === 0 ? [] : [["ports", opened.map((line) => line.join(" = ")).join(", ")] as const],
    ...data === undefined ? [] : [["data", "copied"] as const],
    ...texts,
  ]);
}

/**
 * Describes which files a release's sandbox lets it see. A package installed from a registry cannot turn its sandbox
 * off.
 */
function sandboxText(manifest: ComparedManifest | undefined, { origin, predatesSandbox }: ReleaseMarks): string {
  if (origin !== undefined || manifest?.image !== undefined) return "own files";
  if (manifest === undefined) return UNKNOWN_VALUE;
  const { capsid } = manifest;
  if (capsid === undefined) return predatesSandbox ? "none" : "whole machine";
  return capsid.sandbox === "off" ? "none" : "own files";
}
