import type { InstanceLimit, InstanceSandbox } from "../agent_api/mod.ts";
import {
  controllersOver,
  type Enforcers,
  enforcersOf,
  landlockGaps,
  type ResourceLimits,
  type SandboxPlan,
  storedSandboxes,
  unenforcedLimits,
} from "../../host/sandbox/mod.ts";
import { NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { processEntry } from "../../host/sys/mod.ts";

/**
 * Returns the sandboxes of the instances that run in this home. It asks the kernel which limits it enforces, so it
 * needs no agent.
 */
export function instanceSandboxes(): InstanceSandbox[] {
  const hasAgent = ownerOf({ service: NUCLEUS, number: undefined }) !== undefined;
  return storedSandboxes()
    .filter(({ launcher }) => processEntry(launcher.pid)?.startTicks === launcher.startTicks)
    .map(({ plan, launcher }) =>
      describeSandbox(plan, enforcersOf(controllersOver(launcher.pid), hasAgent ? undefined : false))
    );
}

/** The sandbox of an instance that was started by `plan`. */
function describeSandbox(plan: SandboxPlan, enforcers: Enforcers): InstanceSandbox {
  const { instance, level, limits } = plan;
  const limitOf = (name: keyof ResourceLimits): InstanceLimit | null =>
    limits[name] === undefined ? null : { value: limits[name], keeper: enforcers[name] };
  const open = level === "landlock" ? landlockGaps() : [];
  const isNetworkOpen = level === "landlock" && plan.network !== "all";
  return {
    instance,
    level,
    view: level === "none" ? "machine" : plan.view,
    network: level === "none" ? "all" : plan.network,
    memoryBytes: limitOf("memoryBytes"),
    cpuShare: limitOf("cpuShare"),
    processes: limitOf("processes"),
    gaps: [
      ...open.length === 0 ? [] : [`this kernel's Landlock does not restrict ${open.join(", ")}`],
      ...isNetworkOpen ? ["Landlock does not restrict UDP"] : [],
      ...unenforcedLimits(limits, enforcers),
    ],
  };
}
