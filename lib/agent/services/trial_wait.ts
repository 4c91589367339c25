import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/**
 * The maximum wait for a candidate release to be promoted or aborted. It is below the 30 s timeout of the waiting call.
 */
const TRIAL_WAIT_MS_MAX = 20 * SECOND;

/** Waits until a service has no candidate. Throws ABORTED if that takes too long. */
export async function waitForTrial({ deployed, followers }: Supervisor, service: string): Promise<void> {
  if (!deployed.hasCandidate(service)) return;
  await answerWithin(followers.until(service, () => !deployed.hasCandidate(service)), TRIAL_WAIT_MS_MAX);
  if (!deployed.hasCandidate(service)) return;
  const advice = "Nothing was done; try again when cell status shows its end";
  throw new CellError("ABORTED", `changing ${service}: a release is still on trial. ${advice}`, { retryable: true });
}

/**
 * Waits while a release that only changes secrets is on trial. If a deploy replaced that release and failed, the old
 * secrets would return.
 */
export async function waitForSecretsTrial(supervisor: Supervisor, service: string): Promise<void> {
  const [active, candidate] = supervisor.deployed.get(service)?.releases.slice(-2) ?? [];
  if (candidate === undefined || candidate.marks.again !== active!.number) return;
  if (candidate.marks.sealed !== active!.marks.sealed) await waitForTrial(supervisor, service);
}
