import { statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type {
  DeployAnswer,
  DeployPreview,
  DeployRequest,
  ScaledDeployRequest,
} from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { CellError, MINUTE, UsageError } from "../../lib/base/mod.ts";
import { verifyPins } from "../../lib/project/macros/mod.ts";
import {
  type BuildOptions,
  buildPackage,
  buildVariables,
  type BuiltPackage,
  needsProgramFormat,
  packageManifest,
  packRole,
  parseEnvironment,
  readArchive,
  runBuildCommand,
  serviceSource,
} from "../../lib/project/package/mod.ts";
import { type RoleEntry, roleSchema } from "../../lib/service/role/mod.ts";
import type { Change } from "../../lib/schema/mod.ts";
import { findAbove } from "../../lib/host/file_trust/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { stderrStyle } from "../terminal/color.ts";
import { schemaChangeLine } from "../terminal/schema_change_line.ts";
import { warnUntrustedFiles } from "../terminal/warn_untrusted_files.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { assertKnowsEvents } from "../events/agent_query.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { dependenciesOfSource } from "../registry/install_dependencies.ts";
import { replacedVariableWarnings } from "./replaced_variables.ts";
import { callScalingRpc } from "./scaling_rpc.ts";
import { say } from "../terminal/stderr.ts";
import { ignoredConfigWarning } from "./ignored_config_warning.ts";
import { readEnvironmentFile } from "../options/env_file.ts";
import { warn } from "../terminal/warn.ts";
import { stageVariables } from "../../lib/host/home/mod.ts";

/** The default observation time of a canary. It is longer than for other releases, because a canary gets few calls. */
const CANARY_OBSERVE_MS = 1 * MINUTE;
const NODE_ADVICE = "--parallel runs the new beside the old, each for its own callers; --force replaces whatever runs";

/** The options for building a release. */
export interface BuildTerms extends Pick<ReleaseOptions, "on" | "dryRun">, Pick<BuildOptions, "guardsOf" | "stage"> {
  /** The environment variables that the command line sets, if any. */
  readonly variables?: Record<string, string> | undefined;
  /**
   * Whether the service is part of an application's deploy, which has already called `prepareSource` and has no
   * `--env-file`.
   */
  readonly isInApp?: boolean;
}

/**
 * Validates the options, and returns the environment variables that they set, or undefined if they set none. Throws
 * UsageError.
 */
export function environmentFor(options: ReleaseOptions): Record<string, string> | undefined {
  assertBounds(options);
  return environmentOf(options);
}

/** Installs missing dependencies, builds the package, and prints its warnings. Throws if the source has errors. */
export async function buildRelease(
  { source, name }: { source: DeploySource; name?: string | undefined },
  terms: BuildTerms = {},
): Promise<BuiltPackage> {
  const built = typeof source === "string" ? await build(source, name, terms) : await pack(source, name);
  warn([...built.warnings, ...(terms.variables || terms.isInApp ? [] : unreadEnvFiles(built))]);
  warn(replacedVariableWarnings(built.service, built.config, { ...built.config.env, ...terms.variables }));
  if (typeof source === "string" && built.folder !== undefined) warn(ignoredConfigWarning(source, built.folder));
  for (const note of built.notes) say(stderrStyle().dim(note));
  return built;
}

/** Sends the package to another node's agent. Throws FAILED_PRECONDITION if that agent is too old to run it. */
export async function sendPackage(agent: AgentClient, built: BuiltPackage): Promise<void> {
  const { sha256, service, events, config } = built;
  if (needsProgramFormat(config) && await unlessTooOld(agent.unfitFor([])) === undefined) {
    const { node } = await agent.status();
    throw new CellError(
      "FAILED_PRECONDITION",
      `deploying ${service}: ${node} runs a cell that is too old for programs, HTTP and TCP. Update cell there`,
    );
  }
  if (events !== undefined) await assertKnowsEvents(agent, service);
  // A bundle is one file. If the changes alone are refused, as by an older agent, the whole package is sent.
  const isSent = packageManifest(sha256).tree !== undefined && await sendChanges(agent, built).catch(() => false);
  if (!isSent) await agent.storePackage(sha256, readArchive(sha256));
}

/** Sends only the files that differ from the service's current release. Returns false if the service has no release. */
async function sendChanges(agent: AgentClient, { sha256, service }: BuiltPackage): Promise<boolean> {
  const deployed = await agent.kept(service) ?? (await agent.status()).services.find(({ name }) => name === service);
  const base = deployed?.releases[0]?.package;
  if (base === undefined) return false;
  await agent.storePackageChanges(sha256, base, readArchive(sha256, await agent.packageFiles(base)));
  return true;
}

/**
 * Builds the deploy request. The command line overrides cell.toml, and a setting that neither gives keeps its value. A
 * cell.toml replaces all scaling rules.
 */
export function requestOf(
  mode: DeployRequest["mode"],
  { service, sha256, config, hasConfig }: BuiltPackage,
  env: Record<string, string> | undefined,
  options: ReleaseOptions,
): ScaledDeployRequest {
  const given = {
    replicas: options.instances,
    minReplicas: options.minReplicas ?? config.minReplicas,
    maxReplicas: options.maxReplicas ?? config.maxReplicas,
    idleMs: options.idleMs ?? config.idleMs,
    cpuTarget: config.cpuTarget,
    scaling: config.scaling ?? (hasConfig ? {} : undefined),
    env: env === undefined ? config.env : { ...config.env, ...env },
    parallel: options.parallel,
    force: options.force,
    observeMs: options.observe ?? (options.canary === undefined ? undefined : CANARY_OBSERVE_MS),
  };
  const settings = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  return { service, package: sha256, mode, ...settings };
}

/** Deploys on one node. Throws like `namingBreaks`. */
export function deployPackage(
  agent: AgentClient,
  request: ScaledDeployRequest,
  { canary }: Pick<ReleaseOptions, "canary">,
  tell?: (lines: readonly string[]) => void,
): Promise<DeployAnswer> {
  const { scaling: given, ...plain } = request;
  // `near` is a key of [cell.cluster], which a deploy to one node does not use.
  const { nearMs: _, ...ofLoad } = given ?? {};
  const scaling = given && ofLoad;
  const deployPlain = () => canary === undefined ? agent.deploy(plain) : agent.deployCanary(plain, canary);
  const deploy = () =>
    scaling === undefined ? deployPlain() : callScalingRpc(
      `deploying ${request.service} with its scaling rules`,
      () => agent.deployScaled({ ...plain, scaling }, canary),
      // An empty set of rules only removes existing ones, so a plain deploy will do for an agent that does not support
      // autoscaling.
      Object.keys(scaling).length === 0 ? deployPlain : undefined,
    );
  return namingBreaks(request.service, deploy, NODE_ADVICE, tell);
}

/** Asks one node what `deployPackage` would change; undefined if its agent is too old. Throws like `namingBreaks`. */
export function previewPackage(
  agent: AgentClient,
  request: ScaledDeployRequest,
  { canary }: Pick<ReleaseOptions, "canary">,
  tell?: (lines: readonly string[]) => void,
): Promise<DeployPreview | undefined> {
  return namingBreaks(request.service, () => unlessTooOld(agent.previewDeploy(request, canary)), NODE_ADVICE, tell);
}

/**
 * Runs `deploy`. If the agent refuses because of breaking changes, passes their list to `tell` and rethrows the error
 * with `advice`.
 */
export async function namingBreaks<Answer>(
  service: string,
  deploy: () => Promise<Answer>,
  advice: string,
  tell: (lines: readonly string[]) => void = (lines) => lines.forEach(say),
): Promise<Answer> {
  try {
    return await deploy();
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    const { changes, release } = refusal;
    const style = stderrStyle();
    tell(changes.map((change) => schemaChangeLine(change, style)));
    const breaking = changes.filter(({ compatible }) => !compatible).length;
    throw new CellError(
      "FAILED_PRECONDITION",
      `${release === undefined ? "" : `release ${release} of `}${service} has callers that ${breaking} ${
        breaking === 1 ? "change breaks" : "changes break"
      }. ${advice}`,
      { cause: error },
    );
  }
}

/**
 * Extracts from a refusal the breaking changes and the running release that they break. Older agents do not report the
 * release.
 */
export function refusalOf(error: unknown): { changes: Change[]; release: number | undefined } | undefined {
  if (!(error instanceof CellError) || error.code !== "FAILED_PRECONDITION") return undefined;
  const data = error.data as { changes?: unknown; release?: unknown } | null | undefined;
  if (!Array.isArray(data?.changes)) return undefined;
  return { changes: data.changes as Change[], release: typeof data.release === "number" ? data.release : undefined };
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

async function pack(entry: RoleEntry, name = entry.name): Promise<BuiltPackage> {
  return packRole({ role: entry.name, schema: await roleSchema(entry, name), swap: entry.swap, env: entry.env });
}

/**
 * Runs a source's `[cell] build` command, and installs its missing dependencies. In an application's deploy, the
 * installation is deferred until after the application's checks.
 */
export async function prepareSource(
  path: string,
  name: string | undefined,
  { on, dryRun, stage, isInApp, variables }: BuildTerms,
): Promise<void> {
  warnUntrustedFiles([path]);
  // The build fetches the schemas of imported services, so it must know which services the stage shares with
  // production.
  Object.assign(process.env, stageVariables(stage), buildVariables(variables));
  await runBuildCommand(path, say, stage);
  await dependenciesOfSource(path, name, { dryRun, node: on, isDeferred: isInApp });
}

async function build(path: string, name: string | undefined, terms: BuildTerms): Promise<BuiltPackage> {
  const { guardsOf, stage } = terms;
  if (!terms.isInApp) await prepareSource(path, name, terms);
  const source = serviceSource(path, name, stage);
  const files = source.kind === "typescript" ? [source.file] : [];
  warn(await verifyPins(files));
  const line = new ProgressLine();
  line.update(`building ${path}`);
  try {
    const built = await buildPackage(path, {
      schemaCommand: selfCommand("__schema"),
      macroCommand: selfCommand("__macros"),
      trialCommand: selfCommand("__trial"),
      ...(name === undefined ? {} : { name }),
      ...guardsOf && { guardsOf },
      stage,
    });
    // Verify the recorded macro expansions, because the user may have edited a type during the build.
    await verifyPins(files);
    return built;
  } finally {
    line.clear();
  }
}

/** Returns the variables of `--env` and `--env-file`, or undefined if neither is given. */
function environmentOf({ env, envFile }: ReleaseOptions): Record<string, string> | undefined {
  if (env === undefined && envFile === undefined) return undefined;
  const tell = (line: string): void => warn([line]);
  try {
    const files = (envFile ?? []).map((path) => parseEnvironment([], readEnvironmentFile(path), path, tell));
    return Object.fromEntries(
      [...files, parseEnvironment(env ?? [], undefined, undefined, tell)].flatMap(Object.entries),
    );
  } catch (error) {
    throw error instanceof CellError ? new UsageError(error.message) : error;
  }
}

function assertBounds({ instances, minReplicas: min, maxReplicas: max }: ReleaseOptions): void {
  if (min !== undefined && max !== undefined && min > max) {
    throw new UsageError(`--min ${min} is more than --max ${max}`);
  }
  if (instances !== undefined && max !== undefined && instances > max) {
    throw new UsageError(`--instances ${instances} is more than --max ${max}`);
  }
}
