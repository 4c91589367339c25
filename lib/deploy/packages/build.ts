import { statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { shortName, UsageError } from "../../base/mod.ts";
import { findAbove, passedOver } from "../../host/file_trust/mod.ts";
import { appVariables, stageVariables } from "../../host/home/mod.ts";
import { verifyPins } from "../../project/macros/mod.ts";
import {
  buildPackage,
  buildVariables,
  type BuiltPackage,
  isShortOfRoom,
  packRole,
  REGISTRY_LOGIN_SECRET,
  runBuildCommand,
  serviceSource,
} from "../../project/package/mod.ts";
import { connectToAgent, unlessTooOld } from "../../service/agent_client/mod.ts";
import { type RoleEntry, roleSchema } from "../../service/role/mod.ts";
import { replacedVariableWarnings } from "../consequences/mod.ts";
import { type DeployContext, type DeployOptions, type Release, report, TaskProgress } from "../model/mod.ts";
import { carriesOver } from "./carry_over.ts";
import { deployedPackage } from "./deployed_package.ts";
import { ignoredConfigWarning } from "./ignored_config_warning.ts";
import { InheritedGuards } from "./inherited_guards.ts";

/**
 * Runs a source's `[cell] build` command, and installs its missing dependencies. For an application, the installation
 * is a step of the plan instead, so that it comes after the checks.
 */
export async function prepareSource(
  context: DeployContext,
  { source, name, stage, app, isInApp = false }: Release,
  { on, dryRun, variables }: DeployOptions,
): Promise<void> {
  if (typeof source !== "string") return;
  report(context, "untrusted-file", undefined, new Set(passedOver(source)));
  // The build fetches the schemas of imported services, so it must know which services the stage shares with
  // production, and which have a prefix.
  Object.assign(process.env, stageVariables(stage), appVariables(app), buildVariables(variables));
  await runBuildCommand(source, (line) => report(context, "build-command", undefined, line), stage);
  await context.provideDependencies(source, name && shortName(name, { app }), {
    dryRun,
    node: on,
    isDeferred: isInApp,
  });
}

/** Builds the package of a prepared source, and reports its warnings. Throws if the source has errors. */
export async function buildRelease(
  context: DeployContext,
  release: Release,
  { variables }: DeployOptions,
  guards: InheritedGuards,
): Promise<BuiltPackage> {
  const { source, name, isInApp } = release;
  assertNoLogin(variables);
  if (context.remote === undefined && isShortOfRoom()) await makeRoom();
  const built = typeof source === "string"
    ? await build(context, source, release, guards)
    : await rolePackage(source, name);
  const { service, config, folder } = built;
  report(context, "build-warning", service, built.warnings);
  if (!variables && !isInApp) report(context, "env-file-unread", service, unreadEnvFiles(built));
  const texts = replacedVariableWarnings(service, config, { ...config.env, ...variables });
  report(context, "variable-replaced", service, texts);
  if (typeof source === "string" && folder !== undefined) {
    report(context, "config-ignored", service, ignoredConfigWarning(source, folder));
  }
  report(context, "build-note", service, built.notes);
  return built;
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
  await unlessTooOld(agent.makeRoom());
}

async function build(
  context: DeployContext,
  path: string,
  { name, stage, app, isInApp }: Release,
  guards: InheritedGuards,
): Promise<BuiltPackage> {
  const source = serviceSource(path, name, stage);
  assertNoLogin(source.config.env);
  const files = source.kind === "typescript" ? [source.file] : [];
  report(context, "macro-expansion", undefined, await verifyPins(files));
  using progress = new TaskProgress(context);
  progress.update(`building ${path}`);
  const built = await buildPackage(path, {
    schemaCommand: context.selfCommand("__schema"),
    macroCommand: context.selfCommand("__macros"),
    trialCommand: context.selfCommand("__trial"),
    ...(name === undefined ? {} : { name }),
    // The build asks for the guards only if the source has no cell.toml.
    ...carriesOver("guards", { hasConfig: false, isInApp }) && { guardsOf: (service: string) => guards.of(service) },
    deployedPackageOf: (service) => deployedPackage(context.agent, service),
    findImage: async (reference, { name: service, folder }) =>
      (await import("../images/mod.ts")).findImage(context.agent, { service, reference }, folder),
    stage,
    app,
  });
  // Verify the recorded macro expansions, because the user may have edited a type during the build.
  await verifyPins(files);
  return built;
}

/**
 * Returns a warning if there is a `.env` file beside the source or at its project's root. A deploy does not read that
 * file, although users expect it to.
 */
function unreadEnvFiles({ service, folder, config }: BuiltPackage): string[] {
  if (folder === undefined || config.files?.includes(".env")) return [];
  const project = dirname(findAbove(folder, "package.json").path ?? join(folder, "package.json"));
  const found = [folder, project].map((place) => join(place, ".env")).find((path) =>
    statSync(path, { throwIfNoEntry: false })?.isFile()
  );
  if (found === undefined) return [];
  const shown = relative(process.cwd(), found);
  return [
    `${shown} is neither packed nor read. To give its variables to the service: cell secret set ${service} --env-file ${shown}`,
  ];
}
