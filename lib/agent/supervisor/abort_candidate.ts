import { CellError, toCellError } from "../../base/mod.ts";
import type { Supervision } from "./supervision.ts";

/** Gives up a release that cannot start, and fails its deploy. Does nothing unless it is still a candidate. */
export function abortCandidate(supervisor: Supervision, service: string, release: number, reason: string): void {
  const { deployed, options: { store } } = supervisor;
  const tried = deployed.release(service, release);
  if (supervisor.isEnding || tried?.role !== "candidate") return;
  try {
    store.abort(service, release, reason);
    supervisor.reload(service);
    deployed.failed(service, new CellError("ABORTED", `${service}: ${reason}`));
    supervisor.options.onAborted?.(service, tried, { reason, instance: undefined });
  } catch (error) {
    const message = `giving up release ${release}: ${toCellError(error).message}`;
    supervisor.apply([{ kind: "event", service, number: undefined, level: "error", message }]);
  }
}
