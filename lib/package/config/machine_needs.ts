import { isAbsolute, join } from "node:path";
import {
  BEFORE_RELEASE_CONDITION,
  CellError,
  conditionFor,
  COPIES_CONDITION,
  failoverAfterCondition,
  hostPathConditions,
  hostPathsOf,
  IMAGES_CONDITION,
  machineConditions,
  MANUAL_FAILOVER_CONDITION,
  NODE_PLATFORMS,
  OPEN_FILES_CONDITION,
  platformConditions,
  programCondition,
  STAGE_CONDITION,
  STAY_UP_CONDITION,
} from "../../base/mod.ts";
import { dataPolicy } from "../data_policy/mod.ts";
import { dataSettings, requiresInterception } from "../config/data_settings.ts";
import { programSettings } from "../config/program_settings.ts";
import { type PackageManifest, PROGRAM_FORMAT, runsOn } from "../format/mod.ts";
import { imagesOfPackage, sharedPlatforms } from "./package_images.ts";
import { versionNeeds } from "./version_needs.ts";
import { runsPythonCommand } from "./program_settings.ts";
import { beforeReleaseOf } from "./release_settings.ts";

/** The variables of a service. */
type Variables = { readonly [name: string]: string } | undefined;

/**
 * Returns the conditions that a node must meet to run a package. They also decide its manifest's format. The
 * program of a service with its own `PATH` is checked only when the service starts, because the agent may not find it.
 */
export function conditionsOfPackage(manifest: PackageManifest, env?: Variables): string[] {
  const data = dataSettings(manifest);
  const failover = data && dataPolicy(data).failover;
  const { image } = programSettings(manifest);
  const hasSchedule = Object.values(manifest.events?.handles ?? {}).some(({ cron }) => cron !== undefined);
  return [
    ...manifest.image === undefined ? [] : [IMAGES_CONDITION],
    ...conditionsOfProgram(manifest, env),
    ...beforeReleaseOf(manifest) === undefined ? [] : [BEFORE_RELEASE_CONDITION],
    ...data === undefined ? [] : [COPIES_CONDITION],
    ...failover === "manual" ? [MANUAL_FAILOVER_CONDITION] : [],
    ...data?.failoverAfterMs === undefined ? [] : [failoverAfterCondition(data.failoverAfterMs)],
    ...failover === "unless futile" ? [STAY_UP_CONDITION] : [],
    ...requiresInterception(manifest) ? [OPEN_FILES_CONDITION] : [],
    ...hasSchedule ? [conditionFor("schedules")] : [],
    ...manifest.stage === undefined ? [] : [STAGE_CONDITION],
    ...versionNeeds(manifest, env).map(({ condition }) => condition),
    ...conditionsOfNativeCode(manifest),
    ...image === undefined ? [] : hostPathConditions(hostPathsOf(image)),
  ];
}

/** Selects the platforms of a package's parts, or else those that can load all native modules of a program. */
function conditionsOfNativeCode({ parts, tree, entry }: PackageManifest): string[] {
  const modules = Object.entries(tree?.entry === undefined ? tree?.native ?? {} : {}).filter(([name]) =>
    name !== entry
  );
  const needs = parts === undefined ? modules.map(([, found]) => found) : [parts.map(({ platform }) => platform)];
  return [
    ...platformConditions(NODE_PLATFORMS.filter((platform) => needs.every((found) => runsOn(platform, found)))),
    ...(parts ?? []).flatMap(({ program, platform }) => program ? [programCondition(program, platform)] : []),
  ];
}

function conditionsOfProgram(manifest: PackageManifest, env: Variables): string[] {
  if (manifest.format !== PROGRAM_FORMAT) return [];
  const { tree, entry, isSingle, parts } = manifest;
  const [platform, ...others] = sharedPlatforms(imagesOfPackage(manifest)) ??
    (tree?.entry === undefined ? tree?.native[entry] ?? [] : []);
  const program = machineProgramOf(manifest);
  return machineConditions({
    platform: others.length === 0 && parts === undefined ? platform?.split("-", 2).join("-") : undefined,
    program: env?.["PATH"] === undefined || isAbsolute(program ?? "") ? program : undefined,
    isOnePerNode: isSingle,
  });
}

/** Whether this machine has a program, which is a name or an absolute path. */
export function hasProgram(program: string, env?: Variables): boolean {
  return Bun.which(program, { PATH: env?.["PATH"] ?? process.env["PATH"] ?? "/usr/bin:/bin" }) !== null;
}

/** Throws FAILED_PRECONDITION if this machine lacks the program that a package's command names. */
export function assertHasProgram(manifest: PackageManifest, env: Variables): void {
  const program = machineProgramOf(manifest);
  if (program === undefined || hasProgram(program, env)) return;
  const where = isAbsolute(program) ? "" : ` on the PATH (${env?.["PATH"] ?? process.env["PATH"]})`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${manifest.service}: this node lacks the program ${program}${where}. Install it, or correct [cell] command.`,
  );
}

/**
 * Returns the program that the machine must have: the command's first word, unless that is a file in the package or the
 * data folder.
 */
function machineProgramOf(manifest: PackageManifest): string | undefined {
  const word = programSettings(manifest).command?.[0];
  if (word === undefined || manifest.image !== undefined || word.includes("{")) return undefined;
  if (word.includes("/")) return isAbsolute(word) ? word : undefined;
  const { folder = "", links = {}, executables = [] } = manifest.tree ?? {};
  const isPacked = (name: string): boolean => executables.includes(name) || Object.hasOwn(links, name);
  const isOwn = [join(folder, word), join(folder, "node_modules/.bin", word)].some(isPacked);
  if (isOwn) return undefined;
  return runsPythonCommand(manifest) ? "python3" : word;
}
