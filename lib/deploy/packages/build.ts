import { CellError, KeyedMutex, mapConcurrent, shortName, tolerating, UsageError } from "../../base/mod.ts";
import { passedOver } from "../../host/file_trust/mod.ts";
import { appVariables, stageVariables } from "../../host/home/mod.ts";
import { namesDockerfile } from "../../image/format/mod.ts";
import { type Build, buildOnce, buildVariables, installForTypes, readBuild } from "../../project/build/mod.ts";
import { verifyPins } from "../../project/macros/mod.ts";
import {
  buildPackage,
  type BuiltPackage,
  type FoundImage,
  isShortOfRoom,
  ownPlatform,
  packRole,
  programSettings,
  REGISTRY_LOGIN_SECRET,
  type ServiceIdentity,
  serviceIdentity,
  serviceSource,
  sourceFolder,
  withDefaultSandbox,
} from "../../package/mod.ts";
import type { BuiltImage } from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { type RoleEntry, roleSchema } from "../../service/role/mod.ts";
import { replacedVariableWarnings } from "../consequences/mod.ts";
import {
  type DeployContext,
  type DeployOptions,
  type Release,
  report,
  type Target,
  TaskProgress,
} from "../model/mod.ts";
import { carriesOver } from "./carry_over.ts";
import { deployedImports } from "./deployed_package.ts";
import { ignoredConfigWarning } from "./ignored_config_warning.ts";
import { InheritedGuards } from "./inherited_guards.ts";
import { chooseImage } from "./kept_image.ts";
import { nodeMachines } from "./node_machines.ts";
import { assertInterpreters, buildForPlatforms, type PlatformBuild } from "./platform_builds.ts";
import { sizeOf } from "./request.ts";
import { buildKey, withSharedVariables } from "./shared_builds.ts";
import { unreadEnvFiles } from "./unread_env_file.ts";
import { leftOutOfBuild } from "./left_out_of_build.ts";

/** The number of services packed concurrently. Each may start a child process that test-loads npm packages. */
const PACKS_AT_ONCE = 2;

/** The facts about a deploy that packing needs. */
interface Packing {
  readonly options: DeployOptions;
  readonly target: Target;
  readonly guards: InheritedGuards;
  /** See `ImageBuildOptions.earlier`. */
  readonly imageBuilds?: Map<string, Promise<BuiltImage>>;
  /** Keeps those builds in the order of the releases, so that a shared one has the same service's cache each time. */
  readonly imageTurns?: KeyedMutex;
}

/**
 * Runs the sources' `[cell] build` as far as it is the same for all platforms, and returns the build of each. It also
 * installs their missing dependencies. For an application, that is a step of the plan instead, after the checks.
 */
export async function prepareSources(
  context: DeployContext,
  releases: readonly Release[],
  packing: Packing,
): Promise<(Build | undefined)[]> {
  const { on, dryRun, variables } = packing.options;
  const output = { tell: (line: string): void => report(context, "build-command", undefined, line) };
  const builds = releases.map(({ source, stage }) => {
    if (typeof source !== "string") return undefined;
    report(context, "untrusted-file", undefined, new Set(passedOver(source)));
    return readBuild(source, output, stage);
  }).map((build, _, all) => build && withSharedVariables(build, all));
  // A build may take minutes, so the nodes are asked first.
  for (const [index, build] of builds.entries()) {
    const planned = build?.once.length && platformBuildOf(context, releases[index]!, build, builds, packing);
    if (planned) await assertInterpreters(context, planned);
  }
  const due = new Set(builds.map((build) => build && buildKey(build)));
  for (const [index, { source, name, stage, app, isInApp = false }] of releases.entries()) {
    if (typeof source !== "string") continue;
    // The build fetches the schemas of imported services, so it must know which services the stage shares with
    // production, and which have a prefix.
    Object.assign(process.env, stageVariables(stage), appVariables(app), buildVariables(variables));
    const build = builds[index];
    if (build !== undefined && due.delete(buildKey(build))) await buildOnce(build, output);
    if (build !== undefined && isInApp && isTypeScript(source, name, stage)) await installForTypes(build, output);
    const short = name && shortName(name, { app });
    await context.provideDependencies(source, short, { dryRun, node: on, isDeferred: isInApp });
  }
  return builds;
}

/** Whether a source has a TypeScript entry by now. One that a later command of its build writes has none yet. */
function isTypeScript(source: string, name: string | undefined, stage: Release["stage"]): boolean {
  return tolerating(CellError, () => serviceSource(source, name, stage).kind) === "typescript";
}

/** Builds the packages of prepared sources, and reports their warnings. Throws if a source has errors. */
export async function buildReleases(
  context: DeployContext,
  releases: readonly Release[],
  builds: readonly (Build | undefined)[],
  packing: Packing,
): Promise<BuiltPackage[]> {
  const { options } = packing;
  assertNoLogin(options.variables);
  if (context.remote === undefined && isShortOfRoom()) await makeRoom();
  const planned = releases.map((release, index) => platformBuildOf(context, release, builds[index], builds, packing));
  const wanted = planned.filter((one) => one !== undefined);
  const joined = wanted.length === 0 ? [] : await buildForPlatforms(context, wanted);
  const sharing = { ...packing, imageBuilds: new Map(), imageTurns: new KeyedMutex() };
  return await mapConcurrent([...releases.entries()], PACKS_AT_ONCE, async ([index, release]) => {
    const { source, name } = release;
    const built = joined[wanted.findIndex((one) => one === planned[index])] ??
      (typeof source === "string" ? await pack(context, source, release, sharing) : await rolePackage(source, name));
    reportWarnings(context, release, built, options);
    const build = builds[index];
    if (build !== undefined) {
      report(context, "build-warning", built.service, await leftOutOfBuild(build, built, release));
    }
    return built;
  });
}

/** Returns undefined unless the source is built for each platform. A program without a build uses that of its folder. */
function platformBuildOf(
  context: DeployContext,
  release: Release,
  own: Build | undefined,
  all: readonly (Build | undefined)[],
  packing: Packing,
): PlatformBuild | undefined {
  const { options, target } = packing;
  const { source, name, stage, isInApp } = release;
  if (typeof source !== "string" || !all.some((one) => one?.perTarget.length)) return undefined;
  const identity = serviceIdentity(source, name, stage);
  const { image, command } = programSettings(identity.config);
  const build = own ??
    all.find((one) =>
      one?.folder === sourceFolder(identity) && one.image === image?.reference && (image ?? command) !== undefined
    );
  if (!build?.perTarget.length) return undefined;
  return {
    build,
    choice: { service: identity.name, target, where: sizeOf(options, identity.config.cluster, isInApp).where },
    findImage: (reference) => chooseImage(context, { service: identity.name, reference }, build.folder, options),
    pack: (platform, found) => pack(context, source, release, packing, platform, found),
  };
}

function reportWarnings(
  context: DeployContext,
  { source, isInApp }: Release,
  built: BuiltPackage,
  { variables }: DeployOptions,
): void {
  const { service, config, folder } = built;
  report(context, "build-warning", service, built.warnings);
  if (!variables && !isInApp) report(context, "env-file-unread", service, unreadEnvFiles(built));
  const texts = replacedVariableWarnings(service, config, { ...config.env, ...variables });
  report(context, "variable-replaced", service, texts);
  if (typeof source === "string" && folder !== undefined) {
    report(context, "parent-config-ignored", service, ignoredConfigWarning(source, folder));
  }
  report(context, "build-note", service, built.notes);
}

/** Builds the package of a built-in role. */
export async function rolePackage(entry: RoleEntry, name = entry.name): Promise<BuiltPackage> {
  return packRole({ role: entry.name, schema: await roleSchema(entry, name), swap: entry.swap, env: entry.env });
}

/** Refuses the registry's login as a variable, where no agent would look for it. */
function assertNoLogin(variables: Readonly<Record<string, string>> = {}): void {
  if (!(REGISTRY_LOGIN_SECRET in variables)) return;
  throw new UsageError(`${REGISTRY_LOGIN_SECRET} is a secret, not a variable. Set it with cell secret set`);
}

/** Asks the agent of this machine for room. The package is built in its home, even if it is meant for another node. */
async function makeRoom(): Promise<void> {
  await using agent = await connectToAgent();
  await agent.makeRoom();
}

async function buildDockerfile(
  context: DeployContext,
  source: ServiceIdentity,
  isInApp: boolean | undefined,
  { options, target, imageBuilds: earlier }: Packing,
): Promise<FoundImage> {
  const { where } = sizeOf(options, source.config.cluster, isInApp);
  const machines = await nodeMachines(context.agent, { service: source.name, target, where }, {});
  const nodes = machines.filter((one) => one.source === "node");
  const { buildImage } = await import("../images/mod.ts");
  return await buildImage(context, source, { nodes, pulls: options.pull === true, ...earlier && { earlier } });
}

async function pack(
  context: DeployContext,
  path: string,
  { name, stage, app, isInApp }: Release,
  packing: Packing,
  platform: string = ownPlatform(),
  image?: FoundImage,
): Promise<BuiltPackage> {
  const { options, guards, imageTurns = new KeyedMutex() } = packing;
  const source = serviceSource(path, name, stage);
  assertNoLogin(source.config.env);
  const own = programSettings(source.config).image?.reference;
  if (own !== undefined && namesDockerfile(own)) {
    image = await imageTurns.run("", () => buildDockerfile(context, source, isInApp, packing));
  }
  const files = source.kind === "typescript" ? [source.file] : [];
  report(context, "macro-expansion", undefined, await verifyPins(files));
  using progress = new TaskProgress(context);
  progress.update(`building ${path}`);
  const built = await buildPackage(path, {
    schemaCommand: context.selfCommand("__schema"),
    macroCommand: context.selfCommand("__macros"),
    // This machine cannot test-load the npm packages of another platform.
    ...platform === ownPlatform() && { trialCommand: context.selfCommand("__trial") },
    ...(name === undefined ? {} : { name }),
    // The build asks for the guards only if the source has no cell.toml.
    ...carriesOver("guards", { hasConfig: false, isInApp }) && { guardsOf: (service: string) => guards.of(service) },
    configure: withDefaultSandbox,
    isForDeploy: true,
    deployedImportsOf: (service) => deployedImports(context.agent, service),
    findImage: async (reference, { name: service }) =>
      (reference === own ? image : undefined) ??
        await chooseImage(context, { service, reference }, sourceFolder(source), options),
    stage,
    app,
  });
  // Verify the recorded macro expansions, because the user may have edited a type during the build.
  await verifyPins(files);
  return built;
}
