import { CellError } from "../../base/mod.ts";
import { bootMs, isWorking, treeCpuMs } from "../../host/sys/mod.ts";
import type { ServiceSpec } from "../core/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { BeforeReleaseRuns } from "../tasks/mod.ts";
import { setRunTimeout } from "./run_timeout.ts";
import type { Supervision } from "./supervision.ts";

/** Returns whether an unfinished or failed `before_release` hook blocks a release's instances from starting. */
export function blockOf({ marks: { beforeRelease: mark } }: StoredRelease): ServiceSpec["releases"][0]["blocked"] {
  if (typeof mark === "object") return { failure: mark.failure.split("\n")[0]! };
  return mark === undefined ? undefined : {};
}

/**
 * Creates the runner of `before_release` hooks for a supervisor. If a hook fails, a candidate release is aborted; any
 * other release stores the failure.
 */
export function beforeReleaseRunsOf(supervisor: Supervision): BeforeReleaseRuns {
  const { deployed, tasks, options: { store, images } } = supervisor;
  return new BeforeReleaseRuns(tasks, deployed, {
    tell: (service, level, message) =>
      supervisor.apply([{ kind: "event", service, number: undefined, level, message }]),
    lacksImage: (release) => images.missingFor(release.package) !== undefined,
    setRunTimeout: (...timeout) => setRunTimeout({ bootMs, isWorking, treeCpuMs }, ...timeout),
    settle(service, release, failure, restoreAt) {
      const { number, role } = release;
      const isGivenUp = failure !== undefined && role === "candidate";
      if (isGivenUp) store.abort(service, number, failure.split("\n")[0]!);
      else if (failure !== undefined) store.mark(service, { beforeRelease: { failure } }, number);
      else store.mark(service, { beforeRelease: undefined, migrated: { restoreAtMs: restoreAt?.getTime() } }, number);
      supervisor.reload(service);
      if (isGivenUp) deployed.failed(service, new CellError("ABORTED", `${service}: ${failure}`));
      if (failure !== undefined) {
        supervisor.options.onAborted?.(service, release, { reason: failure.split("\n")[0]!, instance: undefined });
      }
    },
  });
}
