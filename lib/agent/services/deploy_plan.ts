import { CellError, counted } from "../../base/mod.ts";
import type { Change, Schema } from "../../schema/mod.ts";
import { compareServedSchemas } from "../../service/proxy_protocol/mod.ts";
import type { DeployAnswer, Origin, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { OBSERVE_MS_DEFAULT, type Settings, settingsAfter } from "../deployed/mod.ts";
import { type ReleaseMarks, settingsOf, type StoredRelease, type StoredService } from "../state/mod.ts";
import { assertSingle, hasSingleRelease, singleInstanceError } from "./single_instance.ts";

/** A package that was built of a service. */
export interface Code {
  readonly sha256: string;
  readonly species: string;
  readonly schema: Schema;
  /** How it takes the place of the release before, if its cell.toml says it. */
  readonly swap?: "beside" | "after" | undefined;
  /** Whether its cell.toml has `[cell.capsid]`. */
  readonly hasCapsid?: boolean;
  /** Whether a node runs at most one instance of it. */
  readonly isSingle?: boolean;
}

/** What `deploy` and `deployCanary` ask for. */
export interface ReleaseRequest extends ScaledDeployRequest {
  readonly canary?: number;
  /** Marks the release as installed from elsewhere. */
  readonly origin?: Origin;
  /** The release becomes active at once, without an instance that proves it. */
  readonly isUntried?: boolean;
}

/** What a deploy comes to. */
export interface DeployPlan {
  readonly action: DeployAnswer["action"];
  readonly settings: Settings;
  /** Of "created" and "swapping". */
  readonly env: StoredRelease["env"];
  readonly marks: ReleaseMarks;
  /** Of "swapping". */
  readonly parallel: boolean;
  readonly observeMs: number;
  /** The release that the deploy continues. */
  readonly previous: StoredRelease | undefined;
  /** The release whose variables go on: `previous`, unless that is another package on trial. */
  readonly tried: StoredRelease | undefined;
  /** Of "configured" and "unchanged": what runs already. */
  readonly release: StoredRelease | undefined;
}

/**
 * Decides what a deploy comes to: a new service, a new release of one that exists, other settings, or nothing. What a
 * process is given when it starts makes a release, so another environment is one, too: it has to prove itself like other
 * code, and is rolled back when it does not. Throws
 * INVALID_ARGUMENT for settings that cannot be, and FAILED_PRECONDITION, with `data.changes` and the `data.release` that
 * they are about, when the new schema breaks callers and neither `parallel` nor `force` is set. `schemaOf` reads the
 * schema of a package. `sealedAfter` gives the sealed settings that follow those of the release before, by default the same.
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
  // What was stopped does not run again beside what is deployed.
  const parallel = isBeside && existing?.stopped !== true;
  const previous = previousOf(existing?.releases ?? [], code);
  // A package stays marked as installed, whatever request deploys it again.
  const origin = request.origin ?? existing?.releases.find((one) => one.package === code.sha256)?.marks.origin;
  // A rollback and a change of secrets repeat variables that have passed.
  const isUntried = previous?.role === "candidate" && previous.package !== code.sha256 &&
    previous.marks.again === undefined;
  const active = existing?.releases.filter(({ role }) => role === "active") ?? [];
  const tried = isUntried ? previousOf(active, code) : previous;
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
  refuseCanary(request, canary, code);
  const ofSpecies = active.filter(({ species }) => species === code.species);
  const replaces = (ofSpecies.length > 0 ? ofSpecies : active).map(({ number }) => number);
  return { ...plan, marks: { ...marks, canary: { share: canary, replaces } }, action: "swapping" };
}

/** Throws INVALID_ARGUMENT for a release that cannot be a canary. */
function refuseCanary({ service, parallel }: ScaledDeployRequest, canary: number, { swap, isSingle }: Code): void {
  if (isSingle && swap === "after") throw singleInstanceError(`deploying a canary of ${service}`);
  const why = !(canary > 0 && canary <= 1)
    ? `expected a share above 0 and at most 1, found ${canary}`
    : parallel
    ? "with --parallel each species keeps its own callers"
    : swap === "after"
    ? 'its cell.toml says swap = "after", so it never runs beside the release before'
    : undefined;
  if (why !== undefined) throw new CellError("INVALID_ARGUMENT", `deploying a canary of ${service}: ${why}`);
}

/** The release that a new one continues: where several species run side by side, that of its own, else the newest. */
export function previousOf(
  releases: readonly StoredRelease[],
  { species }: Pick<Code, "species">,
): StoredRelease | undefined {
  const newest = releases.at(-1);
  if (newest?.role === "candidate" && !newest.parallel) return newest;
  return releases.findLast((release) => release.species === species) ?? newest;
}

/** Two releases of one species cannot be told apart by callers, so keeping both would be of no use. */
function refuseSameSpecies(service: string, active: readonly StoredRelease[], code: Code): void {
  const same = active.find(({ species }) => species === code.species);
  if (same === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service} beside what runs: release ${same.number} has the same species ${code.species}, so callers ` +
      "could not choose. Deploy without --parallel to replace it.",
  );
}

/** A release of a species that is active replaces that one alone. One of another species replaces all, so all count. */
async function refuseBreaking(
  service: string,
  active: readonly StoredRelease[],
  code: Code,
  schemaOf: (sha256: string) => Promise<Schema>,
): Promise<void> {
  if (active.some(({ species }) => species === code.species)) return;
  for (const { number, package: sha256 } of active.toReversed()) {
    const changes: Change[] = compareServedSchemas(await schemaOf(sha256), code.schema);
    const breaking = changes.filter(({ compatible }) => !compatible);
    if (breaking.length === 0) continue;
    const count = counted(breaking.length, "change breaks", "changes break");
    const [both, it] = active.length === 1 ? ["both", "it"] : ["all", `all ${active.length} releases`];
    throw new CellError(
      "FAILED_PRECONDITION",
      `replacing release ${number} of ${service}: ${count} its callers. Keep ${both} running with --parallel, or ` +
        `replace ${it} nevertheless with --force.`,
      { data: { changes, release: number } },
    );
  }
}

function isSameRelease(
  { env, marks: { origin, sealed } }: StoredRelease,
  plan: Pick<DeployPlan, "env" | "marks">,
): boolean {
  return Bun.deepEquals([env, origin, sealed], [plan.env, plan.marks.origin, plan.marks.sealed]);
}
