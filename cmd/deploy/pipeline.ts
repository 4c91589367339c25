/**
 * Every deploy takes these steps: build a package, say what it changes, hand it to a target, and report. The targets are one node
 * (`node_target.ts`), a share for every node (`spread_target.ts`), and the cluster (`kept/cluster_target.ts`).
 */
import type { DeployChange, DeployRequest, ScaledDeployRequest } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { assertCapsidPaths, type BuiltPackage } from "../../lib/project/package/mod.ts";
import { firstExample } from "../call/example_call.ts";
import { checkEvents } from "../events/deploy_compatibility_check.ts";
import { schemaChangeLine } from "../project/schema_change_line.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { buildRelease, environmentFor, requestOf } from "./build_and_upload.ts";
import { type NodePreview, sayChanges } from "./change_summary.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { inheritedGuards } from "./inherited_guards.ts";
import { validationChanges } from "./input_validation_changes.ts";

/** A source, and the name that it is deployed under. */
export interface Release {
  mode: DeployRequest["mode"];
  /** A file, a folder with a cell.toml or an obvious entry, or a role. */
  source: DeploySource;
  /** @default the name in cell.toml, else that of the file or the role */
  name?: string | undefined;
}

/** A release that has been built. */
export interface Prepared extends Release {
  readonly built: BuiltPackage;
  readonly request: ScaledDeployRequest;
}

/** The place that a release goes to. */
export interface Target {
  /** "here": this node alone. "elsewhere": the node of `--on`. "cluster": any nodes. */
  readonly reach: "here" | "elsewhere" | "cluster";
  /** The agent that knows the current release. The pipeline closes it. */
  connect(): Promise<AgentClient>;
  /** Brings the package to the agents that judge it, and asks them what it changes. */
  preview(agent: AgentClient, prepared: Prepared): Promise<NodePreview[]>;
  /** Deploys, follows the roll-out and reports it. Returns whether an example call should follow. */
  apply(agent: AgentClient, prepared: Prepared, changes: readonly DeployChange[]): Promise<boolean>;
}

/** Deploys a release to a target; with `--dry-run` it stops after saying what would change. */
export async function deployTo(target: Target, release: Release, options: ReleaseOptions): Promise<void> {
  const env = environmentFor(options);
  // Whether there is an agent is known sooner than whether the source can be built.
  await using agent = await target.connect();
  const guardsOf = (service: string) => inheritedGuards(agent, service, target.reach === "cluster");
  const built = await buildRelease(release, { ...options, hasVariables: env !== undefined, guardsOf });
  const { service, species, schema, config, folder, sha256 } = built;
  await checkEvents(built, options);
  // The agent checks the paths, too, but does not know their lines.
  if (target.reach === "here" && folder !== undefined && config.capsid) assertCapsidPaths(folder, config.capsid);
  const prepared = { ...release, built, request: requestOf(release.mode, built, env, options) };
  const changes = sayChanges(await target.preview(agent, prepared), options.dryRun === true);
  for (const change of await validationChanges(agent, built)) say(`  ${schemaChangeLine(change, stderrStyle())}`);
  if (options.dryRun) {
    if (options.json) await printJson({ service, species, package: sha256, dryRun: true, changes });
    return;
  }
  if (!await target.apply(agent, prepared, changes)) return;
  const example = firstExample(service, schema, typeof release.source === "string" ? config : { role: release.source });
  if (example !== undefined) say(stderrStyle().dim(`Try: ${example}`));
}
