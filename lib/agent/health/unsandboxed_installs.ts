import { orElse } from "../../base/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A finding for each installed service that runs without a sandbox, or would at its next start. */
export function unsandboxedInstalls(supervisor: Supervisor): KnownFinding[] {
  const { deployed, sandboxes } = supervisor;
  return deployed.all().flatMap(({ name, releases }) => {
    const installed = releases.filter(({ marks }) => marks.origin !== undefined);
    if (installed.length === 0) return [];
    const found = (advice: string): KnownFinding[] => [{
      code: "sandbox-missing",
      service: name,
      text:
        `${name} is installed from elsewhere and runs without a sandbox, so it can read this node's keys. ${advice}`,
    }];
    // `choose` throws if this machine cannot enforce the release's sandbox settings. Such a release never starts.
    if (installed.some((release) => orElse(() => sandboxes?.choose(release)?.level === "none", false))) {
      return found("cell doctor says what adds one");
    }
    return runsBare(supervisor, name) ? found(`This machine has one now: cell restart ${name}`) : [];
  });
}

/** Whether an instance of a service was started without a sandbox. */
export function runsBare({ core, processes }: Supervisor, service: string): boolean {
  return core.instancesOf(service).some(({ id }) => processes.planOf(id)?.level === "none");
}
