import { CellError, toCellError } from "../../base/mod.ts";
import type { Supervision } from "./supervision.ts";

/** Gives up a release that cannot start, and fails its deploy. Does nothing unless it is still a candidate. */
export function abortCandidate(supervisor: Supervision, service: string, release: number, reason: string): void {
  const { deployed, options: { store } } = supervisor;
  if (supervisor.isEnding || deployed.release(service, release)?.role !== "candidate") return;
  try {
    store.abort(service, release, reason);
    supervisor.reload(service);
    deployed.failed(service, new CellError("ABORTED", `${service}: ${reason}`));
  } catch (error) {
    const message = `giving up release ${release}: ${toCellError(error).message}`;
    supervisor.apply([{ kind: "event", service, number: undefined, level: "error", message }]);
  }
}
