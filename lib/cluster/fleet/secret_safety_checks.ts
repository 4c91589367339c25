/** The checks that keep a deploy from losing secrets, or from giving them to more nodes than anybody has asked for. */
import type { KeepRequest } from "../../service/agent_api/mod.ts";
import { CellError, MS, SECOND } from "../../base/mod.ts";
import { obeys } from "./core/mod.ts";
import type { Fleet } from "./fleet.ts";
import type { FleetSession } from "./core_io_session.ts";
import type { ArtifactsPort, DeployPort } from "./agent_interfaces.ts";

/** A new release waits this long for changes of secrets, counted from its call, which has 30 s. */
export const TRIAL_WAIT_MS_MAX = 20 * SECOND;
/** A trial also ends by time alone. */
const POLL_MS_MAX = 500 * MS;

/**
 * Waits while a change of secrets is on trial. A new release would take its place, and its failure would bring the old secrets
 * back. A trial that every node has skipped is not waited for: the new release may be the cure. Returns warnings. Throws ABORTED
 * at `untilMs` of the steady clock.
 */
export async function waitForSecretsRollout(
  fleet: Fleet,
  artifacts: ArtifactsPort,
  service: string,
  untilMs: number,
): Promise<string[]> {
  const { trial, releases: [, fallback] = [] } = fleet.plan(service) ?? {};
  if (trial === undefined || !await artifacts.changesSecrets(service, trial, fallback)) return [];
  const change = `release ${trial.number}, which changes its secrets,`;
  for (;;) {
    const plan = fleet.session?.changes.current(service);
    if (plan === undefined) return [];
    const { isSettled, service: { isRollingOut, undone } } = fleet.session!.core.report(plan);
    if (undone?.release === trial.number) return [`${service}: ${change} has failed on ${undone.node} and was undone`];
    if (!isRollingOut || isSettled) return [];
    if (performance.now() >= untilMs || fleet.ended.aborted) break;
    await fleet.stepped.after(fleet.stepped.count, fleet.ended, POLL_MS_MAX);
  }
  const advice = "Nothing was done; try again when cell status --all shows its end";
  throw new CellError("ABORTED", `changing ${service}: ${change} still rolls out. ${advice}`, { retryable: true });
}

/**
 * The sealed settings that a first release takes over from this node's own release: one from another cluster, or one whose
 * records a node that is no manager has replaced. Those records had the conditions, so the request has to name them again.
 * Throws FAILED_PRECONDITION if it does not.
 */
export function inheritedSettings(
  { core }: FleetSession,
  deploys: DeployPort,
  { service, where }: KeepRequest,
): string | undefined {
  const sealed = deploys.sealedOf(service);
  const plan = core.plan(service);
  if (sealed === undefined || !sealed.isMarked || plan === undefined) return sealed?.settings;
  // The service was removed, or its first release has failed, and this node is about to end it.
  if (plan.authors.every((author) => obeys(core.self, author))) return undefined;
  if (where !== undefined) return sealed.settings;
  throw new CellError(
    "FAILED_PRECONDITION",
    `keeping ${service}: a node that is not among this node's managers has replaced its records. Say again which nodes ` +
      "may read its variables and secrets: --where LABEL=VALUE, or --where any",
    { data: { started: false } },
  );
}
