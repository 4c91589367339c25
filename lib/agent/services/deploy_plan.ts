import { CellError, counted } from "../../base/mod.ts";
import type { Change, Schema } from "../../schema/mod.ts";
import { compareServedSchemas, MOVED_NAMES_ADVICE } from "../../service/proxy_protocol/mod.ts";
import type { DeployAnswer, KeepRequest, Origin, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { OBSERVE_MS_DEFAULT, type Settings, settingsAfter } from "../deployed/mod.ts";
import { type ReleaseMarks, settingsOf, type StoredRelease, type StoredService } from "../../state/mod.ts";
import { assertSingle, hasSingleRelease, singleInstanceError } from "./single_instance.ts";

/** A service's package and its properties. */
export interface Code {
  readonly sha256: string;
  readonly species: string;
  readonly schema: Schema;
  /**
   * Whether a new release starts beside the old instances or after they have exited, if the package's cell.toml
   * specifies it.
   */
  readonly swap?: "beside" | "after" | undefined;
  /** Whether the package's cell.toml has `[cell.capsid]`, the table of sandbox settings and resource limits. */
  readonly hasCapsid?: boolean;
  /** Whether a node may run at most one instance of this package. */
  readonly isSingle?: boolean;
}

/** The request of `deploy` and `deployCanary`. */
export interface ReleaseRequest extends ScaledDeployRequest {
  readonly canary?: number;
  /** The origin of a release that is installed from a package registry. */
  readonly origin?: Origin;
  /** Whether the release becomes active at once, without a trial. */
  readonly isUntried?: boolean;
}

/** The planned effect of a deploy. */
export interface DeployPlan {
  readonly action: DeployAnswer["action"];
  readonly settings: Settings;
  /** The new release's variables. Used if `action` is "created" or "swapping". */
  readonly env: StoredRelease["env"];
  readonly marks: ReleaseMarks;
  /**
   * Whether the releases of other API versions (species) keep running beside the new one. Used if `action` is
   * "swapping".
   */
  readonly parallel: boolean;
  readonly observeMs: number;
  /** The release that the new one succeeds. */
  readonly previous: StoredRelease | undefined;
  /**
   * The release whose variables the new release inherits. It is `previous`, unless `previous` is a different package
   * that is still on trial; then it is an active release.
   */
  readonly tried: StoredRelease | undefined;
  /** The release that already runs, if `action` is "configured" or "unchanged". */
  readonly release: StoredRelease | undefined;
}

/**
 * Decides whether a deploy creates a service, adds a release, changes settings, or does nothing. A changed environment
 * also makes a new release, which goes on trial and is rolled back like new code.
 *
 * `schemaOf` reads the schema of a package. `sealedAfter` maps the previous sealed settings to the new ones; by default
 * they stay.
 *
 * Throws INVALID_ARGUMENT for invalid settings. Throws FAILED_PRECONDITION, with `data.changes` and the affected
 * `data.release`, if the new schema breaks callers and neither `parallel` nor `force` is set.
 */
export async function planDeploy(
  existing: StoredService | undefined,
  request: ReleaseRequest,
  code: Code,
  schemaOf: (sha256: string) => Promise<Schema>,
  sealedAfter?: (before: string | undefined) => Promise<string | undefined>,
): Promise<DeployPlan> {
  const settings = { ...settingsAfter(existing, request), ...code.swap && { swap: code.swap } };
  if (code.isSingle) assertSingle(`deploying ${request.service}`, settings);
  const { force = false, observeMs = OBSERVE_MS_DEFAULT } = request;
  const isBeside = request.parallel === true;
  // Ignore `parallel` for a stopped service, so that its old releases do not start again beside the new release.
  const parallel = isBeside && existing?.stopped !== true;
  const previous = previousOf(existing?.releases ?? [], code);
  // A package that was installed from a registry keeps its `origin`, even if a request without an origin deploys it
  // again.
  const origin = request.origin ?? existing?.releases.find((one) => one.package === code.sha256)?.marks.origin;
  const active = existing?.releases.filter(({ role }) => role === "active") ?? [];
  const tried = triedOf(existing?.releases ?? [], code);
  const env = request.env ?? tried?.env ?? {};
  const sealed = sealedAfter === undefined ? tried?.marks.sealed : await sealedAfter(tried?.marks.sealed);
  const marks = { origin, sealed, predatesSandbox: code.hasCapsid ? undefined : previous?.marks.predatesSandbox };
  const plan = { settings, env, marks, parallel, observeMs, previous, tried, release: undefined };
  if (existing === undefined) return { ...plan, action: "created" };
  if (previous?.package === code.sha256 && isSameRelease(previous, plan) && !isBeside) {
    const isSame = Bun.deepEquals(settingsOf(existing), { ...settings, stopped: false });
    return { ...plan, action: isSame ? "unchanged" : "configured", release: previous };
  }
  if (isBeside && (code.isSingle || hasSingleRelease(active))) {
    throw singleInstanceError(`deploying ${request.service} beside its other release`);
  }
  if (isBeside) refuseSameSpecies(request.service, active, code);
  else if (!force) await refuseBreaking(request.service, active, code, schemaOf);
  const { canary } = request;
  if (canary === undefined) return { ...plan, action: "swapping" };
  if (code.isSingle && code.swap === "after") throw singleInstanceError(`deploying a canary of ${request.service}`);
  assertCanaryRequest(request, code.swap);
  const ofSpecies = active.filter(({ species }) => species === code.species);
  const replaces = (ofSpecies.length > 0 ? ofSpecies : active).map(({ number }) => number);
  return { ...plan, marks: { ...marks, canary: { share: canary, replaces } }, action: "swapping" };
}

/** Throws INVALID_ARGUMENT if the request has a canary that its other options or the package's `swap` rule out. */
export function assertCanaryRequest(
  { service, canary, parallel }: Pick<KeepRequest, "service" | "canary" | "parallel">,
  swap: Code["swap"],
): void {
  if (canary === undefined) return;
  const why = !(canary > 0 && canary <= 1)
    ? `expected a share above 0 and at most 1, found ${canary}`
    : parallel
    ? "with --parallel each species keeps its own callers"
    : swap === "after"
    ? 'it has swap = "after", so it never runs beside the release before'
    : undefined;
  if (why !== undefined) throw new CellError("INVALID_ARGUMENT", `deploying a canary of ${service}: ${why}`);
}

/** Returns the release whose variables a new one inherits. See `DeployPlan.tried`. */
export function triedOf(releases: readonly StoredRelease[], code: Code): StoredRelease | undefined {
  const previous = previousOf(releases, code);
  // Do not inherit variables from a different package that is still on trial. The exception is a rollback or a change
  // of secrets (`marks.again`), whose variables have already passed a trial.
  const isUntried = previous?.role === "candidate" && previous.package !== code.sha256 &&
    previous.marks.again === undefined;
  return isUntried ? previousOf(releases.filter(({ role }) => role === "active"), code) : previous;
}

/** Returns the release that a new one succeeds: the release of the same species, or else the newest. */
export function previousOf(
  releases: readonly StoredRelease[],
  { species }: Pick<Code, "species">,
): StoredRelease | undefined {
  const newest = releases.at(-1);
  if (newest?.role === "candidate" && !newest.parallel) return newest;
  return releases.findLast((release) => release.species === species) ?? newest;
}

/** Throws if an active release has the same species, because callers could not choose between the two. */
function refuseSameSpecies(service: string, active: readonly StoredRelease[], code: Code): void {
  const same = active.find(({ species }) => species === code.species);
  if (same === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service} beside what runs: release ${same.number} has the same species ${code.species}, so callers ` +
      "could not choose. Deploy without --parallel to replace it.",
  );
}

/**
 * Throws if the new schema breaks callers. A new species replaces all active releases, so it is compared with each of
 * them. A species that runs already replaces only its own releases, whose parameters may have other positions.
 */
async function refuseBreaking(
  service: string,
  active: readonly StoredRelease[],
  code: Code,
  schemaOf: (sha256: string) => Promise<Schema>,
): Promise<void> {
  const ofSpecies = active.filter(({ species }) => species === code.species);
  for (const { number, package: sha256 } of (ofSpecies.length > 0 ? ofSpecies : active).toReversed()) {
    if (sha256 === code.sha256) continue;
    const served = await schemaOf(sha256).catch((error) => {
      // A lost package must not block the deploy that replaces it. The command asks, since its protections are unknown.
      if (ofSpecies.length > 0) return code.schema;
      throw error;
    });
    const changes: Change[] = compareServedSchemas(served, code.schema);
    const breaking = changes.filter(({ compatible }) => !compatible);
    if (breaking.length === 0) continue;
    const count = counted(breaking.length, "change breaks", "changes break");
    const [both, it] = active.length === 1 ? ["both", "it"] : ["all", `all ${active.length} releases`];
    const advice = ofSpecies.length > 0
      ? MOVED_NAMES_ADVICE
      : `Keep ${both} running with --parallel, or replace ${it} nevertheless with --force.`;
    throw new CellError(
      "FAILED_PRECONDITION",
      `replacing release ${number} of ${service}: ${count} its callers. ${advice}`,
      { data: { changes, release: number, ...ofSpecies.length > 0 && { isSameSpecies: true } } },
    );
  }
}

function isSameRelease(
  { env, marks: { origin, sealed } }: StoredRelease,
  plan: Pick<DeployPlan, "env" | "marks">,
): boolean {
  return Bun.deepEquals([env, origin, sealed], [plan.env, plan.marks.origin, plan.marks.sealed]);
}
