import type { DeployChange, DeployPreview, KeepRequest, KeptService } from "../../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  connectFleet,
  connectToAgent,
  findKept,
  isAbsent,
  unlessTooOld,
} from "../../../lib/service/agent_client/mod.ts";
import { CellError, COPIES_TEXT, orElse, OutcomeError, toCellError, UsageError } from "../../../lib/base/mod.ts";
import {
  BACKUP_KEY_SECRET,
  beforeReleaseOf,
  dataSettings,
  packageManifest,
  programSettings,
  type ServiceConfig,
  serviceIdentity,
} from "../../../lib/project/package/mod.ts";
import { meansCluster } from "../../options/means_cluster.ts";
import { stderrStyle } from "../../terminal/color.ts";
import type { ReleaseOptions } from "../deploy_options.ts";
import { warnOfNodes } from "../node_warnings.ts";
import { warnOfTakeoverLosses } from "../other_deployments.ts";
import type { Prepared, Release, SourceTarget } from "../pipeline.ts";
import { namingBreaks, sendPackage } from "../build_and_upload.ts";
import { withScalingWarnings } from "../scaling_warnings.ts";
import { ableMembers } from "../unfit_nodes.ts";
import { sayIfUnvisited } from "../unvisited_trial.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { assertKeyCanBeShown, withBackupKey } from "./backup_key.ts";
import { droppedTableWarning, fewNodesWarnings } from "./copy_warnings.ts";
import { warnOfFiles, warnOfSeparateFiles, warnOfUnmigratedFiles } from "./file_warnings.ts";
import { settleRelease } from "./follow_rollout.ts";
import { type KeepOptions, sizeOf } from "./keep_options.ts";
import { arrivalText, upText } from "./status_text.ts";
import { remoteSession } from "../../remote/current_session.ts";
import { stageOfSource } from "../stage/source_stage.ts";
import { checkStage } from "../stage/stage_checks.ts";

const FIRST_DATA_ADVICE =
  "\nIf it needs other data to start: deploy with --instances 0, then cell data push or cell data restore";
const ADVICE = "--parallel keeps the old species beside it, --force replaces it anyway";

type ClusterOptions = KeepOptions & ReleaseOptions & { leaveData?: true; takesHostsFrom?: string[] };

/**
 * Whether the cluster is to place and manage the service's replicas, instead of the user choosing nodes. True in a
 * stage, with `--keep`, if the cluster already manages the service, or if its cell.toml asks for that.
 */
export async function isForCluster(release: Release, options: KeepOptions & ReleaseOptions): Promise<boolean> {
  if (stageOfSource(release.source) !== undefined) {
    if (options.on === undefined) return true;
    throw new UsageError(
      `--on: the cluster keeps the services of a stage. To keep it there: --where node=${options.on}`,
    );
  }
  if (options.keep !== undefined) return true;
  const entry = entryOf(release);
  if (entry === undefined) return false;
  const { name, config: { cluster } } = entry;
  if (dataSettings(entry.config) !== undefined) {
    if (options.on === undefined) return true;
    throw new UsageError(
      `--on: ${COPIES_TEXT}. --where chooses the nodes of its copies, and cell move the one that runs it`,
    );
  }
  if (await isKeptAlready(name, options.on)) return true;
  if (cluster === undefined) return false;
  if (cluster.keep !== undefined && options.on === undefined) return true;
  const why = options.on === undefined ? "it has no keep" : "--on names the node";
  warn([`[cell.cluster] of cell.toml is not used, because ${why}: the cluster does not keep ${name}`]);
  return false;
}

/**
 * Returns the deploy target for the cluster, which places the replicas and rolls the release out. Throws UsageError for
 * unsupported options.
 */
export function clusterTarget(release: Release, options: ClusterOptions): SourceTarget {
  const { source } = release;
  if (typeof source !== "string" && source.dismiss !== undefined) {
    throw new UsageError(`${source.name} chooses its members itself, and cannot be kept. Give --instances COUNT`);
  }
  const config = entryOf(release)?.config;
  const size = sizeOf(options, config?.cluster, config !== undefined && dataSettings(config) !== undefined);
  assertWithinBounds(
    size.keep ?? size.replicas,
    options.minReplicas ?? config?.minReplicas,
    options.maxReplicas ?? config?.maxReplicas,
  );
  const requestOf = ({ request }: Prepared): KeepRequest => ({
    ...request,
    ...size,
    ...options.canary !== undefined && { canary: options.canary },
    ...options.leaveData && { leaveData: true },
    ...options.takesHostsFrom && { takesHostsFrom: options.takesHostsFrom },
  });
  return {
    reach: "cluster",
    connect: () => connectFleet(),
    async preview(agent, prepared) {
      const request = requestOf(prepared);
      // Refuse a backup key that is given as an environment variable. The deploy would generate a random key as a
      // secret, which would override the variable.
      if (dataSettings(prepared.built.config)?.backup !== undefined && request.env?.[BACKUP_KEY_SECRET] !== undefined) {
        throw new UsageError(
          `${BACKUP_KEY_SECRET} is a secret, not a variable. Set it with: cell secret set ${request.service} ${BACKUP_KEY_SECRET}`,
        );
      }
      const before = await findKept(agent, request.service);
      await checkStage(agent, request.package, before);
      await assertKeyCanBeShown(agent, prepared.built);
      await ableMembers((await agent.members()).filter(({ state }) => state === "alive"), request);
      const preview = await sendAndPreview(agent, prepared, request, before);
      // An agent that is too old to preview would ignore the canary's share, and send all calls to the new release.
      if (preview === undefined && request.canary !== undefined) {
        throw new CellError(
          "FAILED_PRECONDITION",
          "--canary: the agent is too old for canaries of kept services. Upgrade it first",
        );
      }
      if (before?.copies !== undefined && dataSettings(prepared.built.config) === undefined) {
        if (!prepared.built.hasConfig) throw noConfigError(request.service);
        warn([droppedTableWarning(request.service)]);
      }
      if (before === null) {
        if (options.dryRun && preview?.isNew === false) {
          say(`${request.service} would be taken over from a deployment by hand`);
        }
        const { allow, capsid } = packageManifest(request.package);
        await warnOfTakeoverLosses(agent, request, { ...allow && { allow }, ...capsid && { capsid } });
      }
      return [{ preview }];
    },
    apply: (agent, prepared, changes) =>
      withBackupKey(agent, prepared.built, options, () => keep(agent, requestOf(prepared), changes, options)),
  };
}

/**
 * Previews the deploy. Under `--remote` it uploads the package first; the current release's package is uploaded only if
 * the node needs it.
 */
async function sendAndPreview(
  agent: AgentClient,
  { built }: Prepared,
  request: KeepRequest,
  before: KeptService | null,
): Promise<DeployPreview | undefined> {
  const preview = () => namingBreaks(request.service, () => unlessTooOld(agent.previewKeep(request)), ADVICE);
  if (remoteSession() === undefined) return await preview();
  const sendFirst = () => sendPackage(agent, built).then(preview);
  return await (before?.releases[0]?.package === built.sha256 ? preview().catch(sendFirst) : sendFirst());
}

async function keep(
  agent: AgentClient,
  request: KeepRequest,
  changes: readonly DeployChange[],
  options: ClusterOptions,
): Promise<boolean> {
  const { service } = request;
  const before = await findKept(agent, service);
  const data = dataSettings(packageManifest(request.package));
  const store = data && await import("./data_store.ts");
  await store?.provideStore(agent, service).catch((error: unknown) => {
    // For a service that already has copies of its data, a store failure is only a warning. After `cell data takeover`
    // the service runs without a store, and may need a new release.
    if (before?.copies === undefined) throw error;
    warn([toCellError(error).message]);
  });
  const record = () => namingBreaks(service, () => agent.keep(request), ADVICE);
  const answer = { ...await withScalingWarnings(agent, request, undefined, record), changes };
  const { action, release } = answer;
  if (action === "swapping") say(`${service}: release ${release} ${arrivalText(request)}`);
  if (action === "created" && request.canary !== undefined) {
    say(`${service} has no release yet, so this one is not a canary`);
  }
  if (action === "configured") say(`${service} has this code already: release ${release} gets its new settings`);
  if (action === "unchanged") say(`${service} has this code and these settings already`);
  if (options.keep === undefined && request.keep !== undefined && before !== null && before.keep !== request.keep) {
    say(`${service}: keep goes from ${before.keep} to ${request.keep}, as cell.toml says`);
  }
  await warnOfFiles(agent, service, before);
  const recorded = data && await findKept(agent, service);
  if (recorded) warn(fewNodesWarnings(recorded, (await agent.fleet()).nodes, data));
  const kept = await settleRelease(agent, answer, options, before).catch((error: unknown) => {
    if (data && action === "created" && error instanceof OutcomeError) error.message += FIRST_DATA_ADVICE;
    throw error;
  });
  if (!options.detach) await store?.settleStoreMembers(agent);
  const holders = options.detach ? [] : (kept ?? await findKept(agent, service))?.holders ?? [];
  await warnOfNodes(agent, service, holders.filter(({ state }) => state === "up"));
  if (kept === undefined) return false;
  if (kept.isStopped) {
    say(`${service} is kept: release ${release}, stopped. cell restart ${service} starts it`);
    return false;
  }
  if (action !== "unchanged" && beforeReleaseOf(packageManifest(request.package))) warnOfUnmigratedFiles(kept);
  // Warn about replicas without the files only now, because a service that was `exactly-one` gets more replicas only
  // after its new release has succeeded.
  if (action === "swapping" && before?.keep === "exactly-one") warnOfSeparateFiles(before, kept);
  if (action === "swapping" && options.observe !== 0 && programSettings(packageManifest(request.package)).http) {
    await sayIfUnvisited(agent, service, true);
  }
  const style = stderrStyle();
  say(`${style.bold(style.green(service))} is kept: release ${release}, ${upText(kept)}`);
  return action === "created";
}

function noConfigError(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: it has [cell.data], and this source has no cell.toml, so its data would no longer be copied. ` +
      "Put a cell.toml beside the source, with that table or without it",
  );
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
function entryOf({ source, name }: Release): { name: string; config: ServiceConfig } | undefined {
  if (typeof source !== "string") return { name: name ?? source.name, config: {} };
  return orElse(
    () => serviceIdentity(source, name, stageOfSource(source)),
    name === undefined ? undefined : { name, config: {} },
  );
}

function assertWithinBounds(keep: KeepOptions["keep"], min: number | undefined, max: number | undefined): void {
  if (keep === "exactly-one" && Math.max(min ?? 1, max ?? 1) > 1) {
    throw new UsageError("--keep exactly-one allows no minimum or maximum above 1");
  }
  if (typeof keep !== "number") return;
  if (min !== undefined && keep < min) {
    throw new UsageError(
      `--keep ${keep} is less than the minimum, ${min}, of --min or of min_replicas in cell.toml: give --keep ${min}`,
    );
  }
  if (max !== undefined && keep > max) throw new UsageError(`--keep ${keep} is more than the maximum, ${max}`);
}
