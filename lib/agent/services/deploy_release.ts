import { realpathSync } from "node:fs";
import { join } from "node:path";
import {
  type DeployAnswer,
  type DeployPreview,
  type DeployRequest,
  DEV_VARIABLE,
  MIGRATION_VARIABLE,
} from "../../service/agent_api/mod.ts";
import { CellError, COPIES_TEXT, orElse } from "../../base/mod.ts";
import { home, nameOwners } from "../../host/home/mod.ts";
import {
  assertDatabasesArrive,
  assertHasProgram,
  assertNothingBesideCode,
  assertRunsHere,
  assertStaysWritable,
  beforeReleaseOf,
  dataSettings,
  isLargeAndFresh,
  openPackage,
  packageManifest,
  packageSchema,
  programSettings,
  roleOf,
} from "../../package/mod.ts";
import { whyUnloadable } from "../../host/sys/mod.ts";
import { localAgent } from "../../service/network/mod.ts";
import { isStopped } from "../supervisor/mod.ts";
import { type Code, type DeployPlan, planDeploy, type ReleaseRequest, triedOf } from "./deploy_plan.ts";
import { comparedManifest, previewOf } from "./deploy_changes.ts";
import { forcedOverlapWarnings } from "./forced_overlap.ts";
import { idleSettingWarnings } from "./idle_settings.ts";
import type { LocalServices } from "./local_services.ts";
import { type RequestVariables, variablesOfRequest } from "./request_variables.ts";
import { waitForSecretsTrial } from "./trial_wait.ts";
import { assertNotNear, assertRulesFit } from "../autoscaler/mod.ts";
import { isLent, type StateStore, type StoredRelease, type StoredService } from "../../state/mod.ts";
import { hostPathsOfPackage, pendingPathsOfPackage } from "../process/mod.ts";

/**
 * Opens and verifies the package of a deploy request. `use` is "here" for a deploy to this node alone, which refuses
 * `[cell.data]`; "copied" to run it here with replicated data; or "kept" for the cluster, so that its program need not
 * run on this node. Throws INVALID_ARGUMENT if the package is of another service, FAILED_PRECONDITION if no code can be
 * loaded from this home, and like `assertRunsHere`.
 */
export async function codeOf(
  { service, package: sha256 }: DeployRequest,
  use: "here" | "copied" | "kept" = "here",
  options: Parameters<typeof openPackage>[1] = { isVerified: isLargeAndFresh(sha256) },
): Promise<Code> {
  const { schema, manifest } = await openPackage(sha256, options);
  if (manifest.service !== service) {
    throw new CellError("INVALID_ARGUMENT", `deploying ${service}: the package was built as ${manifest.service}`);
  }
  if (use === "here" && dataSettings(manifest) !== undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `deploying ${service} to one node: ${COPIES_TEXT}. Deploy its source with cell deploy FOLDER`,
    );
  }
  const isPlacedByPlatform = programSettings(manifest).command !== undefined || manifest.parts !== undefined;
  if (use !== "kept" || !isPlacedByPlatform) assertRunsHere(manifest);
  // Skip this check for a built-in role, whose code is in the binary and not in the home.
  const why = roleOf(sha256) === undefined ? whyUnloadable(home()) ?? whyUnloadable(realpathSync(home())) : undefined;
  if (why !== undefined) {
    throw new CellError("FAILED_PRECONDITION", `deploying ${service}: ${why}. Set CELL_HOME to another folder.`);
  }
  const { swap, capsid, isSingle = false } = manifest;
  return { sha256, species: schema.species, schema, swap, hasCapsid: capsid !== undefined, isSingle };
}

/** Plans a deploy, stores the plan, and has the supervisor carry it out. */
export async function deploy(
  request: ReleaseRequest,
  code: Code,
  local: LocalServices,
): Promise<DeployAnswer> {
  const { service } = request;
  const { store, supervisor } = local;
  await waitForSecretsTrial(supervisor, service);
  const { before, plan, sandboxWarnings } = await checkedPlan(request, code, local);
  const release = storePlan(store, request, code, plan, before);
  if (before === undefined && plan.marks.sealed !== undefined) local.sealed.endWaiting(service);
  // Reload even if nothing has changed, to clear the failure of the previous deploy.
  supervisor.reload(service);
  if (request.replicas !== undefined) supervisor.rescale(service);
  // A deploy of the same release makes the agent start a crash-looping service at once.
  if (plan.action === "unchanged" && supervisor.core.service(service)?.state === "down") supervisor.restart(service);
  return {
    service,
    release,
    action: plan.action,
    species: code.species,
    ...sandboxWarnings.length > 0 && { sandboxWarnings },
  };
}

/** Returns the changes that `deploy` would make, and throws the errors that it would throw. */
export async function previewDeploy(
  request: ReleaseRequest,
  code: Code,
  local: LocalServices,
): Promise<DeployPreview> {
  const { before, plan, variables, sandboxWarnings } = await checkedPlan(request, code, local);
  const { service } = request;
  const variablesOf = (release?: StoredRelease) => release && local.sealed.variablesOf(service, release);
  const [env = {}, untried = {}] = await Promise.all([variablesOf(plan.tried), variablesOf(plan.previous)]);
  const previous = before && plan.previous && { ...plan.previous, env, settings: before };
  const preview = previewOf(service, previous, { ...plan, env: variables.env ?? env, package: code.sha256 }, {
    secrets: await local.sealed.secretNames(service, plan.marks.sealed),
    dropsUntried: request.env === undefined && !Bun.deepEquals(env, untried),
  });
  return {
    ...preview,
    warnings: [...preview.warnings ?? [], ...variables.warnings],
    sandboxWarnings,
    isDown: local.supervisor.core.service(service)?.state === "down",
  };
}

async function variablesFor(request: ReleaseRequest, code: Code, local: LocalServices): Promise<RequestVariables> {
  const tried = triedOf(local.supervisor.deployed.get(request.service)?.releases ?? [], code);
  const env = tried === undefined ? {} : await local.sealed.variablesOf(request.service, tried);
  return variablesOfRequest(request, { env, lines: tried && comparedManifest(tried.package)?.variables });
}

/** Merges the variables, plans the deploy, and throws if it may not go ahead. It stores no release. */
async function checkedPlan(given: ReleaseRequest, code: Code, local: LocalServices) {
  const { supervisor, sealed, sites } = local;
  const variables = await variablesFor(given, code, local);
  const request = { ...given, ...variables.env && { env: variables.env } };
  const { service } = request;
  await assertMayStart(request);
  // Skip the compatibility check if the service has never answered a call, since it has no callers to break.
  const asked = supervisor.mayHaveCallers(service) ? request : { ...request, force: true };
  const before = supervisor.deployed.get(service);
  if (before !== undefined && isLent(before) !== (request.origin?.lent !== undefined)) {
    const owner = isLent(before) ? "a lent service" : "a service of this node's owner";
    throw new CellError("ALREADY_EXISTS", `deploying ${service}: ${owner} has this name. See cell lend`);
  }
  const plan = await planDeploy(before, asked, code, packageSchema, async (settings) => {
    // A service from a registry gets no secrets that were set in advance for its name: package authors choose the names
    // of their dependencies.
    if (before === undefined) return request.origin === undefined ? await sealed.waiting(service) : undefined;
    return request.env === undefined ? settings : await sealed.withVariables(service, settings, undefined);
  });
  // Look for the program only if there are no encrypted variables, which may set a different PATH.
  if (plan.marks.sealed === undefined) assertHasProgram(packageManifest(code.sha256), plan.env);
  if (!request.force) assertKeepsFiles(request, plan.previous?.package, plan.action === "swapping");
  await sites.assertFree(service, code.sha256, plan.marks.origin);
  const sandboxWarnings = supervisor.sandboxes?.admit(service, { package: code.sha256, marks: plan.marks })?.warnings ??
    [];
  const { rules, maxReplicas } = plan.settings;
  const idleMemoryBytes = plan.release === undefined ? undefined : supervisor.scaled.idleMemoryBytes(service);
  assertNotNear(service, rules);
  assertRulesFit(rules, { schema: code.schema, maxReplicas, idleMemoryBytes });
  const overlap = forcedOverlapWarnings(plan.previous?.package, request);
  const idle = request.origin !== undefined ? [] : idleSettingWarnings({
    service,
    manifest: packageManifest(code.sha256),
    keptOrigin: plan.marks.origin,
    isNetworkOff: localAgent().state() === "offline",
  });
  return { before, plan, variables, sandboxWarnings: [...sandboxWarnings, ...overlap, ...idle] };
}

/** Throws if this node lacks a path of a package, or if a `cell run` process has the service's name. */
export async function assertMayStart({ service, package: sha256 }: DeployRequest): Promise<void> {
  // A mistyped path would otherwise end the running release, and let the new one wait for ever.
  await pendingPathsOfPackage(sha256);
  hostPathsOfPackage(sha256);
  refuseTaken(service);
}

/** Throws FAILED_PRECONDITION if a release would hide files that the service has written here under the package `running`. */
export function assertKeepsFiles(
  { service, package: sha256 }: DeployRequest,
  running: string | undefined,
  isSwap: boolean,
): void {
  const before = running === undefined ? undefined : orElse(() => packageManifest(running), undefined);
  const manifest = packageManifest(sha256);
  const dataFolder = join(home(), "data", service);
  if (before !== undefined && isSwap) {
    assertStaysWritable(before, manifest, dataFolder);
    if (running !== sha256) assertNothingBesideCode(running!);
  }
  assertDatabasesArrive(before, manifest, dataFolder);
}

/** Stores a plan, and returns the number of its release. */
function storePlan(
  store: StateStore,
  { service, isUntried }: ReleaseRequest,
  { sha256, species }: Code,
  plan: DeployPlan,
  before: StoredService | undefined,
): number {
  const { action, settings, env, marks, parallel, observeMs, release } = plan;
  const due = beforeReleaseOf(packageManifest(sha256)) && !isMigrated(plan, before) &&
    { beforeRelease: "due" as const };
  const code = { package: sha256, species, env, marks: { ...marks, ...due } };
  if (release !== undefined) retryBeforeRelease(store, service, release);
  switch (action) {
    case "created":
      store.create(service, { ...settings, stopped: false }, code);
      return store.service(service)!.releases[0]!.number;
    case "swapping":
      return store.atomically(() => {
        const number = store.addCandidate(service, { ...code, parallel, observeMs });
        store.configureTrial(service, settings);
        if (isUntried) store.promote(service, number);
        return number;
      });
    case "configured":
      if (release!.role === "candidate") store.configureTrial(service, settings);
      else store.configure(service, { ...settings, stopped: staysStopped(before!) });
      return release!.number;
    case "unchanged":
      return release!.number;
  }
}

/** Whether `cell dev` has run the same `before_release` with success, for the release before this one. */
function isMigrated({ env }: DeployPlan, before: StoredService | undefined): boolean {
  const last = before?.releases.at(-1);
  return DEV_VARIABLE in process.env && MIGRATION_VARIABLE in env && last?.marks.beforeRelease === undefined &&
    Bun.deepEquals(env, last?.env);
}

/** Schedules a release's failed `before_release` hook to run again. Only a user's command does this. */
export function retryBeforeRelease(store: StateStore, service: string, { marks, number }: StoredRelease): void {
  if (marks.beforeRelease !== undefined) store.mark(service, { beforeRelease: "due" }, number);
}

/**
 * Whether a stopped service keeps its stop flag when it is asked to run. It does while a candidate is on trial, whose
 * promotion clears the flag.
 */
export function staysStopped(service: StoredService): boolean {
  return service.stopped && !isStopped(service);
}

/** Throws ALREADY_EXISTS if a `cell run` process serves the name, which would keep every instance from starting. */
export function refuseTaken(service: string): void {
  const owner = nameOwners().find((other) => other.service === service && other.number === undefined);
  if (owner === undefined) return;
  const who = owner.pid === undefined ? "a process" : `pid ${owner.pid}`;
  throw new CellError(
    "ALREADY_EXISTS",
    `deploying ${service}: ${who} serves this name outside of the agent (cell run). Stop it, or deploy under another ` +
      "name with --name.",
  );
}
