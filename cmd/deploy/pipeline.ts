/**
 * The steps of every deploy: print what its packages change, pass them to a target, and report the result. A target is
 * one node (`node_target.ts`), a share of the replicas on each node (`spread_target.ts`), the cluster
 * (`kept/cluster_target.ts`), or one node for packages from the registry (`install_target.ts`).
 */
import type { DeployChange, DeployRequest, ScaledDeployRequest } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { assertCapsidPaths, type BuiltPackage, programSettings } from "../../lib/project/package/mod.ts";
import type { RoleEntry } from "../../lib/service/role/mod.ts";
import { firstExample } from "../call/example_call.ts";
import { sayNextRuns, scheduleExample } from "../events/schedules.ts";
import { checkEvents } from "../events/deploy_compatibility_check.ts";
import { stderrStyle } from "../terminal/color.ts";
import { schemaChangeLine } from "../terminal/schema_change_line.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { buildRelease, environmentFor, requestOf } from "./build_and_upload.ts";
import { type NodePreview, sayChanges } from "./change_summary.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { InheritedGuards } from "./inherited_guards.ts";
import { validationChanges } from "./input_validation_changes.ts";
import type { KeepOptions } from "./kept/keep_options.ts";
import { assertSecretsSet } from "./missing_secrets.ts";
import { sayPublicPorts } from "./public_addresses.ts";
import { keepingGuards, withGivenFlags } from "./role_guards.ts";
import { assertOneDatabase } from "./single_database.ts";
import { saySiteAddresses } from "./site_addresses.ts";
import { sayIfUnvisited } from "./unvisited_trial.ts";
import { stageOfSource } from "./stage/source_stage.ts";

/** A source, and the name that it is deployed under. */
export interface Release {
  mode: DeployRequest["mode"];
  /** A file, a folder with a cell.toml or an obvious entry, or a role. */
  source: DeploySource;
  /** The service's name. @default the name in cell.toml, else that of the file or the role */
  name?: string | undefined;
}

/** A release that has been built. */
export interface Prepared extends Release {
  readonly built: BuiltPackage;
  readonly request: ScaledDeployRequest;
}

/** The destination of a deploy, such as one node or the cluster. */
export interface Target<Request, Report> {
  /** Uploads the packages to the agents concerned, and asks them what would change. */
  preview(agent: AgentClient, request: Request): Promise<NodePreview[]>;
  /** Deploys, follows the roll-out and reports it. */
  apply(agent: AgentClient, request: Request, changes: readonly DeployChange[]): Promise<Report>;
}

/**
 * A target for a release that is built from source. Its `apply` returns whether to print an example call afterwards.
 */
export interface SourceTarget extends Target<Prepared, boolean> {
  /** Where the release runs: "here" on this node only, "elsewhere" on the node of `--on`, or "cluster" on any nodes. */
  readonly reach: "here" | "elsewhere" | "cluster";
  /** Connects to the agent that knows the current release. The pipeline closes the connection. */
  connect(): Promise<AgentClient>;
}

/** Deploys the packages of a request. With `--dry-run` it only prints what would change, and returns no report. */
export async function deployTo<Request, Report>(
  target: Target<Request, Report>,
  agent: AgentClient,
  request: Request,
  packages: readonly Pick<BuiltPackage, "service" | "schema">[],
  { dryRun }: Pick<ReleaseOptions, "dryRun">,
  role?: RoleEntry,
): Promise<{ changes: DeployChange[]; isSwap: boolean; report?: Report }> {
  const previews = await target.preview(agent, request);
  const isSwap = previews.some(({ preview }) => preview?.isSwap);
  const changes = await sayPreviews(agent, previews, packages, { dryRun }, role);
  return dryRun ? { changes, isSwap } : { changes, isSwap, report: await target.apply(agent, request, changes) };
}

/** Prints what the packages of a deploy change, and returns the changes of their settings. */
export async function sayPreviews(
  agent: AgentClient,
  previews: readonly NodePreview[],
  packages: readonly Pick<BuiltPackage, "service" | "schema">[],
  { dryRun }: { dryRun?: true | undefined },
  role?: RoleEntry,
): Promise<DeployChange[]> {
  const changes = sayChanges(previews, dryRun === true, role);
  for (const one of packages) {
    for (const change of await validationChanges(agent, one)) say(`  ${schemaChangeLine(change, stderrStyle())}`);
  }
  return changes;
}

/** Builds a release, and deploys it to a target. */
export async function buildAndDeploy(
  target: SourceTarget,
  release: Release,
  options: ReleaseOptions & KeepOptions,
): Promise<void> {
  const env = environmentFor(options);
  // Connect before building, so that a missing agent is reported at once.
  await using agent = await target.connect();
  const guards = new InheritedGuards(agent, target.reach === "cluster");
  const guardsOf = (service: string) => guards.of(service);
  const built = await buildRelease(release, {
    ...options,
    variables: env,
    guardsOf,
    stage: stageOfSource(release.source),
  });
  guards.assertKept(built, options.force === true);
  const { service, species, schema, config, folder, sha256 } = built;
  if (target.reach === "cluster") assertOneDatabase(built, options);
  const { uses, http } = programSettings(config);
  if (uses.length > 0) {
    await (await import("./used_services.ts")).warnOfUses(
      agent,
      uses.filter((used) => used !== service),
    );
  }
  await assertSecretsSet(agent, [built], { env, on: options.on });
  await checkEvents(built, options);
  // The agent checks the paths too, but cannot report their line numbers in cell.toml.
  if (target.reach === "here" && folder !== undefined && config.capsid) assertCapsidPaths(folder, config.capsid);
  const prepared = { ...release, built, request: requestOf(release.mode, built, env, options) };
  const role = typeof release.source === "string" ? undefined : release.source;
  const guarded = role === undefined ? target : keepingGuards(target, role);
  const shown = role && withGivenFlags(role, env ?? {});
  const { changes, isSwap, report: wantsExample } = await deployTo(guarded, agent, prepared, [built], options, shown);
  if (options.dryRun && options.json) await printJson({ service, species, package: sha256, dryRun: true, changes });
  if (!options.dryRun && http !== undefined) {
    if (isSwap && !options.detach && options.observe !== 0) {
      await sayIfUnvisited(agent, service, target.reach === "cluster");
    }
    await saySiteAddresses(agent, service, options.detach === true);
  }
  if (role !== undefined && env?.["GATEWAY_PUBLIC"] === "true" && !options.dryRun && !options.detach) {
    await sayPublicPorts(agent, target.reach === "here");
  }
  sayNextRuns(service, built.events);
  if (!wantsExample) return;
  const example = scheduleExample(service, built.events) ??
    firstExample(service, schema, role === undefined ? config : { role });
  if (example !== undefined) say(stderrStyle().dim(`Try: ${example}`));
}
