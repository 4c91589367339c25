import { assertCapsidPaths, claimedHosts, programSettings } from "../../package/mod.ts";
import { nameOwners, ownerText } from "../../service/agent_client/mod.ts";
import { assertOwn } from "../app/mod.ts";
import { unfitRuns } from "../consequences/mod.ts";
import { discardedFiles, replacesContainer } from "../verification/mod.ts";
import { type Context, report, type Target } from "../model/mod.ts";
import { assertImagesKept, breakingError, checkNativeCode, sizeOf } from "../packages/mod.ts";
import { findService } from "../rollout/mod.ts";
import { isLocalAgent } from "../targets/mod.ts";
import { checkData } from "./data_consequences.ts";
import { checkDatabaseFolder } from "./database_folder.ts";
import { checkDeployOrder } from "./deploy_order.ts";
import type { Draft } from "./draft.ts";
import { checkEvents, checkOwnEvents } from "./event_compatibility.ts";
import { checkFoundVolumes } from "./found_volumes.ts";
import { checkHomeMajority } from "./home_majority.ts";
import { checkPasswords, checkSecrets } from "./missing_secrets.ts";
import { checkJoining } from "./joining_services.ts";
import { checkMixedMachines } from "./mixed_machines.ts";
import { checkNewerCommits } from "./newer_commits.ts";
import { checkAppName, checkLeftCallees, checkPrefix } from "./prefix_checks.ts";
import { checkPruning } from "./prune.ts";
import { checkPublicPorts, exclusiveClaims } from "./public_ports.ts";
import { checkSharedEvents } from "./shared_events.ts";
import { assertOneDatabase } from "./single_database.ts";
import { checkGuardChanges } from "./site_guards.ts";
import { checkSticky } from "./sticky_advice.ts";
import { checkTypes } from "./type_check.ts";
import { checkUnappliedFiles } from "./unapplied_files.ts";
import { checkUsedPorts, checkUses } from "./used_services.ts";
import { checkBuildVariables } from "./build_variables.ts";
import { checkKeptDatabases } from "./kept_databases.ts";

/** The moments of planning, in their order. Each is named for what has just happened. */
export type Moment = "read" | "built" | "locked" | "previewed";

interface Check {
  /** Throws a refusal, or reports findings. */
  run(context: Context, draft: Draft): void | Promise<void>;
  /** When it runs for a single service. */
  readonly alone: readonly Moment[];
  /** When it runs for an application. */
  readonly inApp: readonly Moment[];
}

/**
 * The checks of all deploys. Those of one moment run in this order. What only one target can refuse is in its preview.
 *
 * An application's build may be slow, so checks that do not need it come first. They are repeated under the lock:
 * another deploy may have taken a name, and the secrets of a service that is not deployed yet expire.
 */
const CHECKS: readonly Check[] = [
  { run: checkOwners, alone: ["built"], inApp: ["read", "locked"] },
  { run: checkPrefix, alone: ["built"], inApp: ["read", "locked"] },
  { run: checkGuards, alone: ["built"], inApp: [] },
  { run: checkDatabases, alone: ["built"], inApp: ["built"] },
  { run: checkKeptDatabases, alone: ["built"], inApp: ["built"] },
  { run: checkNativeFiles, alone: ["built"], inApp: ["built"] },
  { run: checkHosts, alone: [], inApp: ["built"] },
  { run: checkPublicPorts, alone: ["built"], inApp: ["built"] },
  { run: checkPasswords, alone: ["built"], inApp: ["built"] },
  { run: checkSticky, alone: ["built"], inApp: ["built"] },
  { run: checkUses, alone: ["built"], inApp: ["built"] },
  { run: checkJoining, alone: [], inApp: ["previewed"] },
  { run: checkDeployOrder, alone: [], inApp: ["previewed"] },
  { run: checkUsedPorts, alone: ["built"], inApp: ["built"] },
  { run: checkHomeMajority, alone: ["built"], inApp: ["built"] },
  { run: checkMixedMachines, alone: ["built"], inApp: ["built"] },
  { run: checkTypes, alone: [], inApp: ["built"] },
  { run: checkOwnEvents, alone: [], inApp: ["built"] },
  { run: checkSecrets, alone: ["built"], inApp: ["read", "locked"] },
  // Only the preview tells which services of an application change.
  { run: checkEvents, alone: ["built"], inApp: ["previewed"] },
  { run: checkNewerCommits, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkRuns, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkBuildVariables, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkSharedEvents, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkSandboxPaths, alone: ["built"], inApp: [] },
  { run: checkLeftCallees, alone: [], inApp: ["previewed"] },
  { run: checkPruning, alone: [], inApp: ["previewed"] },
  { run: checkGuardChanges, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkData, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkDatabaseFolder, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkStopped, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkKeptImages, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkFoundVolumes, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkUnsavedData, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkUnappliedFiles, alone: ["previewed"], inApp: ["previewed"] },
  { run: checkAppName, alone: [], inApp: ["previewed"] },
];

/** Runs the checks of one moment. Throws the first refusal. */
export async function runChecks(context: Context, moment: Moment, draft: Draft): Promise<void> {
  for (const { run, alone, inApp } of CHECKS) {
    if ((draft.scope === undefined ? alone : inApp).includes(moment)) await run(context, draft);
  }
}

/** Refuses to replace a service of another application. A source outside of all applications may, and is told so. */
async function checkOwners(context: Context, { scope, owner, packages }: Draft): Promise<void> {
  // A role has no folder, and belongs to no application.
  const services = (scope?.services ?? packages).flatMap(({ service, folder }) =>
    folder === undefined ? [] : [service]
  );
  if (services.length === 0) return;
  const owners = await nameOwners(context.agent, services);
  if (owner !== undefined) return assertOwn(owner, owners, `deploying ${scope?.app ?? services[0]}`);
  for (const one of owners) report(context, "owned-by-app", one.service, ownerText(one));
}

async function checkStopped(context: Context, { services, options }: Draft): Promise<void> {
  const { agent } = context;
  for (const { action, kept, built: { service } } of options.instances === 0 ? [] : services) {
    if (action !== "update") continue;
    const { isStopped } = kept ?? await findService(agent, service) ?? {};
    if (isStopped) report(context, "starts-stopped", service, `${service} is stopped, and this deploy starts it`);
  }
}

/** Refuses a release that lacks a step which unfinished runs have stored, or only warns with `force`. */
async function checkRuns(context: Context, { services, options }: Draft): Promise<void> {
  for (const { preview } of services) {
    const { service } = preview;
    const lines = await unfitRuns(context, preview);
    if (options.force) report(context, "runs-forced", service, lines);
    else if (lines.length > 0) {
      throw breakingError([
        `this release of ${service} would break unfinished runs. Nothing was changed`,
        ...lines.map((line) => `  ${line}`),
        `Keep those names and types, let the runs end, or cancel them with cell runs ${service} KEY --cancel. ` +
        "--force deploys it anyway: a renamed step then runs again, and the runs of a removed workflow fail",
      ].join("\n"));
    }
  }
}

async function checkKeptImages({ agent }: Context, { services, options }: Draft): Promise<void> {
  for (const service of options.pull ? [] : services) {
    if (programSettings(service.built.config).image) await assertImagesKept(agent, service);
  }
}

/** Asks before a release discards the data that an image has outside of its volumes. */
async function checkUnsavedData(context: Context, { services }: Draft): Promise<void> {
  const replaced = services.filter(({ action, built, preview }) => {
    const change = preview.changes.find(({ key }) => key === "image");
    const wasImage = change === undefined ? programSettings(built.config).image !== undefined : change.before !== null;
    return action === "update" && wasImage && replacesContainer(preview);
  }).map(({ built }) => built.service);
  const { findings, failure } = await discardedFiles(context.agent, replaced);
  for (const { service, text } of findings) report(context, "files-discarded", service, text);
  for (const service of failure === undefined ? [] : replaced) {
    const text = `${service} may have data outside of its volumes, which this release would discard: ${failure}`;
    report(context, "files-discarded", service, text);
  }
}

async function checkNativeFiles(context: Context, { scope, target, packages, options }: Draft): Promise<void> {
  for (const built of packages) {
    const { where } = sizeOf(options, built.config.cluster, scope !== undefined);
    await checkNativeCode(context, built, { service: built.service, target, where }, options);
  }
}

function checkGuards(_: Context, { guards, packages, options }: Draft): void {
  for (const built of packages) guards.assertKept(built, options.force === true);
}

function checkDatabases(_: Context, { target, packages, options }: Draft): void {
  for (const built of isOnItsNodes(target) ? [] : packages) assertOneDatabase(built, options);
}

/** The agent checks the paths too, but cannot report their line numbers in cell.toml. */
function checkSandboxPaths(context: Context, { target, packages, options }: Draft): void {
  if (!isOnItsNodes(target) || !isLocalAgent(context, options)) return;
  for (const { folder, config } of packages) {
    if (folder !== undefined && config.capsid) assertCapsidPaths(folder, config.capsid);
  }
}

/** Whether the release runs on the node of the agent, and the cluster chooses no other. */
function isOnItsNodes(target: Target): boolean {
  return target.kind === "node" || target.pinned !== undefined;
}

/** Throws if two of the packages claim the same host and path. The agent only checks against deployed releases. */
function checkHosts(_: Context, { scope, packages }: Draft): void {
  const claim = exclusiveClaims(scope);
  for (const { service, config } of packages) {
    const { http } = programSettings(config);
    for (const site of new Set(claimedHosts(http).map((host) => host + http!.path))) claim(service, site);
  }
}
