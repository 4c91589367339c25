/** The checks that keep a deploy from losing secrets, or from giving them to more nodes than anybody has asked for. */
import type { KeepRequest } from "../service/agent_api/mod.ts";
import { CellError, MS, nameList, notStartedError, SECOND } from "../base/mod.ts";
import { type FleetCore, nodesWithOwn, obeys } from "./core/mod.ts";
import type { FleetDriver } from "./fleet_driver.ts";
import type { FleetSession } from "./core_io_session.ts";
import type { ArtifactsPort, DeployPort } from "./agent_interfaces.ts";

/**
 * How long a new release waits for a roll-out of secrets, counted from the start of its call, which times out after 30
 * s.
 */
export const TRIAL_WAIT_MS_MAX = 20 * SECOND;
/** The maximum poll interval. A trial can also end by a timeout, without an event. */
const POLL_MS_MAX = 500 * MS;

/**
 * Waits while a change of secrets is on trial. A new release would replace that trial, and would restore the old
 * secrets if it failed. Does not wait for a trial that every node has skipped, since the new release may be the fix.
 * Returns warnings. Throws ABORTED at `untilMs`, by the monotonic clock.
 */
export async function waitForSecretsRollout(
  fleet: FleetDriver,
  artifacts: ArtifactsPort,
  service: string,
  untilMs: number,
): Promise<string[]> {
  const { trial, releases: [, fallback] = [] } = fleet.plan(service) ?? {};
  if (trial === undefined || !await artifacts.changesSecrets(service, trial, fallback)) return [];
  const change = `release ${trial.number}, which changes its secrets,`;
  return await waitForRollout(fleet, service, trial.number, change, untilMs);
}

/** Waits until no release rolls out. Returns a warning if `release`, described by `change`, was undone. Throws ABORTED. */
export async function waitForRollout(
  fleet: FleetDriver,
  service: string,
  release: number,
  change: string,
  untilMs: number,
): Promise<string[]> {
  for (;;) {
    const plan = fleet.session?.changes.current(service);
    if (plan === undefined) return [];
    const { isSettled, service: { isRollingOut, undone } } = fleet.session!.core.report(plan);
    if (undone?.release === release) return [`${service}: ${change} has failed on ${undone.node} and was undone`];
    if (!isRollingOut || isSettled) return [];
    if (performance.now() >= untilMs || fleet.ended.aborted) break;
    await fleet.stepped.after(fleet.stepped.count, fleet.ended, POLL_MS_MAX);
  }
  const advice = "Nothing was done; try again when cell status --all shows its end";
  throw new CellError("ABORTED", `changing ${service}: ${change} still rolls out. ${advice}`, { retryable: true });
}

/**
 * Checks a first release, which replaces the services that nodes have as their own under its name. Throws
 * FAILED_PRECONDITION unless this node `hasSettings` of it to continue, and for `--parallel` and `--canary`.
 */
export function assertMayTakeOver(
  { service, parallel, canary }: KeepRequest,
  core: FleetCore,
  hasSettings: boolean,
): void {
  const nodes = nameList(nodesWithOwn(service, core));
  if (nodes === "" || (hasSettings && !parallel && canary === undefined)) return;
  const advice = hasSettings
    ? `First deploy the code that runs, without ${parallel ? "--parallel" : "--canary"}`
    : "Run this command on the node whose variables and secrets you want to keep. " +
      "For a node that is gone for good: cell members remove NODE";
  throw notStartedError(
    "FAILED_PRECONDITION",
    `deploying ${service}: it is still a node's own, on ${nodes}. ${advice}`,
  );
}

/**
 * Returns the encrypted settings that a service's first release inherits from the release that runs here. That happens
 * if the running release is from another cluster, or if a node that is not a manager has replaced its records. The
 * latter loses the placement conditions, so this throws FAILED_PRECONDITION unless the request repeats them.
 */
export function inheritedSettings(
  { core }: FleetSession,
  deploys: DeployPort,
  { service, where }: KeepRequest,
): string | undefined {
  const sealed = deploys.sealedOf(service);
  const plan = core.plan(service);
  if (sealed === undefined || !sealed.isMarked || plan === undefined) return sealed?.settings;
  // Inherit nothing if the service was removed or its first release failed: this node is about to remove it.
  if (plan.authors.every((author) => obeys(core.self, author))) return undefined;
  if (where !== undefined) return sealed.settings;
  throw notStartedError(
    "FAILED_PRECONDITION",
    `deploying ${service}: a node that is not among this node's managers has replaced its records. Say again which nodes ` +
      "may read its variables and secrets: --where LABEL=VALUE, or --where any",
  );
}
