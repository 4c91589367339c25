import { CellError, orElse } from "../../base/mod.ts";
import { packageManifest, showsFiles } from "../../project/package/mod.ts";
import type { Effect, ServiceSpec, SupervisorCore } from "../core/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { StateStore, StoredRelease, StoredService } from "../state/mod.ts";
import { BeforeReleaseRuns, type Tasks } from "../tasks/mod.ts";

/** The parts of the supervisor that `before_release` needs. */
interface Supervision {
  readonly core: SupervisorCore;
  readonly deployed: DeployedServices;
  readonly tasks: Tasks;
  apply(effects: readonly Effect[]): void;
  reload(service: string): void;
}

/**
 * Returns whether an unfinished or failed `before_release` hook blocks a release's instances from starting. An older
 * release is blocked too while the working directory links to the new release's files: it would run those files, or
 * replace them with its own.
 */
export function blockOf({ releases }: StoredService, release: StoredRelease): ServiceSpec["releases"][0]["blocked"] {
  const [mark, newest] = [release.marks.beforeRelease, releases.at(-1)!];
  if (typeof mark === "object") return { failure: mark.failure.split("\n")[0]! };
  return mark !== undefined || (newest.marks.beforeRelease === "due" && linksFiles(newest)) ? {} : undefined;
}

/**
 * Creates the runner of `before_release` hooks for a supervisor. If a hook fails, a candidate release is aborted; any
 * other release stores the failure.
 */
export function beforeReleaseRunsOf(supervisor: Supervision, store: StateStore): BeforeReleaseRuns {
  const { core, deployed, tasks } = supervisor;
  return new BeforeReleaseRuns(tasks, deployed, {
    mayLinkFiles: (service, release) =>
      core.instances().some(({ id, state, pid }) => id.service === service && state === "starting" && pid) &&
      linksFiles(release),
    tell: (service, level, message) =>
      supervisor.apply([{ kind: "event", service, number: undefined, level, message }]),
    settle(service, { number, role }, failure) {
      const isGivenUp = failure !== undefined && role === "candidate";
      if (isGivenUp) store.abort(service, number, failure.split("\n")[0]!);
      else store.mark(service, { beforeRelease: failure === undefined ? undefined : { failure } }, number);
      supervisor.reload(service);
      if (isGivenUp) deployed.failed(service, new CellError("ABORTED", `${service}: ${failure}`));
    },
  });
}

/**
 * Whether a release links its files into the working directory. False for an unreadable package, which the runner
 * reports.
 */
function linksFiles(release: StoredRelease): boolean {
  return orElse(() => showsFiles(packageManifest(release.package)), false);
}
