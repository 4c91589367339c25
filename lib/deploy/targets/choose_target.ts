import { COPIES_TEXT, orElse, UsageError } from "../../base/mod.ts";
import { dataSettings, type ServiceConfig, serviceIdentity } from "../../package/mod.ts";
import { type AgentClient, connectFleet, connectToAgent, isAbsent } from "../../service/agent_client/mod.ts";
import { type DeployOptions, type Release, report, type Reporter, type Target } from "../model/mod.ts";
import { meansCluster } from "../rollout/mod.ts";
import { assertClusterOptions, assertNoKeepOptions } from "./keep_options.ts";
import { admitRole, isSpreadByItself } from "./role_hooks.ts";

/** The options that choose a target. `replicas` is the count of `--spread`, and otherwise stands for `instances`. */
export interface TargetOptions extends DeployOptions {
  replicas?: number;
}

/** Why the cluster places and manages a service's replicas. */
export type KeptReason = "application" | "stage" | "option" | "data" | "kept-before" | "config";

/**
 * Decides where a release runs. Throws UsageError for options that do not fit that target. It needs no running agent,
 * so that wrong options are reported before a missing agent.
 */
export async function chooseTarget(context: Reporter, release: Release, options: TargetOptions): Promise<Target> {
  const { replicas, on } = options;
  const identity = identityOf(release);
  const isKeptBefore = async (): Promise<boolean> => identity !== undefined && await isKeptAlready(identity.name, on);
  if (await keptReason(release, identity?.config ?? {}, options, isKeptBefore) !== undefined) {
    assertClusterOptions(release, identity?.config ?? {}, {
      ...options,
      ...replicas !== undefined && { instances: replicas },
    });
    return { kind: "cluster" };
  }
  if (identity?.config.cluster !== undefined) {
    const why = on === undefined ? "it has no keep" : "--on names the node";
    const text = `[cell.cluster] of cell.toml is not used, because ${why}: the cluster does not keep ${identity.name}`;
    report(context, "cluster-table-unused", identity.name, text);
  }
  return await chooseNodes(context, release, options);
}

/**
 * Returns why the cluster is to keep a service, or undefined if the user chooses its nodes. Throws UsageError if `on`
 * names a node for a service that must be kept.
 */
export async function keptReason(
  { isInApp, stage }: Pick<Release, "isInApp" | "stage">,
  config: ServiceConfig,
  { keep, on }: DeployOptions,
  isKeptBefore: () => Promise<boolean>,
): Promise<KeptReason | undefined> {
  if (isInApp) return "application";
  if (stage !== undefined) {
    if (on === undefined) return "stage";
    throw new UsageError(`--on: the cluster keeps the services of a stage. To keep it there: --where node=${on}`);
  }
  if (keep !== undefined) return "option";
  if (dataSettings(config) !== undefined) {
    if (on === undefined) return "data";
    throw new UsageError(
      `--on: ${COPIES_TEXT}. --where chooses the nodes of its copies, and cell move the one that runs it`,
    );
  }
  if (await isKeptBefore()) return "kept-before";
  return config.cluster?.keep !== undefined && on === undefined ? "config" : undefined;
}

/** Connects to the agent that knows the target's current release. */
export function connectToTarget({ kind }: Target, { on }: DeployOptions): Promise<AgentClient> {
  return kind === "cluster" ? connectFleet() : connectToAgent({ node: on });
}

/** Returns the target of a service that the cluster does not keep: one node, or all nodes with `--spread`. */
async function chooseNodes(context: Reporter, { source, name }: Release, options: TargetOptions): Promise<Target> {
  const { spread, instances, on } = options;
  assertNoKeepOptions(options);
  if (options.leaveData) throw new UsageError("--leave-data is for a service that the cluster keeps");
  if (spread === undefined && options.replicas !== undefined) {
    throw new UsageError("--replicas: write --keep for the cluster, or --instances for one node");
  }
  const replicas = spread === undefined ? instances : replicasOf(options);
  const isNeededHere = await admitRole(source, name, options);
  if (spread === undefined && (on !== undefined || !await isSpreadByItself(context, source, instances))) {
    return { kind: "node" };
  }
  return { kind: "spread", by: spread ?? "node", replicas: replicas!, isNeededHere };
}

/**
 * Returns the replica count for `--spread`. Throws UsageError if it is missing, given twice, or combined with `--on`.
 */
function replicasOf({ replicas, instances, on }: TargetOptions): number {
  if (on !== undefined) throw new UsageError("--spread is over all nodes, --on is one: give one of them");
  if (replicas !== undefined && instances !== undefined) {
    throw new UsageError("--replicas and --instances say the same with --spread: give one of them");
  }
  const count = replicas ?? instances;
  if (count === undefined) throw new UsageError("--spread: how many? --keep 6 makes it six on all nodes together");
  if (count === 0) throw new UsageError("--spread: expected at least 1 replica");
  return count;
}

/**
 * Whether the cluster already keeps the service. False without an agent, so that usage errors are reported before the
 * missing agent. Throws like `meansCluster`.
 */
async function isKeptAlready(service: string, on: string | undefined): Promise<boolean> {
  try {
    await using agent = await connectToAgent();
    return await meansCluster(agent, service, on);
  } catch (error) {
    if (isAbsent(error)) return false;
    throw error;
  }
}

/** Returns a source's service name and cell.toml, or undefined if they cannot be read. The build then reports why. */
function identityOf({ source, name, stage }: Release): { name: string; config: ServiceConfig } | undefined {
  if (typeof source !== "string") return { name: name ?? source.name, config: {} };
  return orElse(
    () => serviceIdentity(source, name, stage),
    name === undefined ? undefined : { name, config: {} },
  );
}
