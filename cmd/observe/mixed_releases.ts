import { nameList } from "../../lib/base/mod.ts";
import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import type { NodeAnswer } from "../../lib/service/agent_client/mod.ts";

/**
 * A node's own service that runs different code on some nodes, such as nodes that were off during a
 * roll-out.
 */
export interface MixedRelease {
  readonly service: string;
  /** Nodes that run the package which was deployed last. */
  readonly current: readonly string[];
  /** The nodes that run an earlier package. */
  readonly behind: readonly string[];
}

/** Compares the active packages of each service across the nodes that answered. `ignored` names are left out. */
export function mixedReleases(
  answers: readonly NodeAnswer<NodeStatus>[],
  ignored: ReadonlySet<string>,
): MixedRelease[] {
  const running = answers.flatMap(({ member, value }) =>
    (value?.services ?? []).flatMap(({ name, state, releases }) => {
      const active = releases.findLast(({ role }) => role === "active");
      const isSettled = state !== "stopped" && releases.every(({ role }) => role === "active");
      return active === undefined || !isSettled || ignored.has(name) ? [] : [{ name, node: member.name, active }];
    })
  );
  return [...Map.groupBy(running, ({ name }) => name)].flatMap(([service, places]) => {
    const latest = places.reduce((a, b) => b.active.createdAt > a.active.createdAt ? b : a).active.package;
    const current = places.filter(({ active }) => active.package === latest).map(({ node }) => node);
    const behind = places.filter(({ active }) => active.package !== latest).map(({ node }) => node);
    return behind.length === 0 ? [] : [{ service, current, behind }];
  });
}

/** Describes a mixed release in one sentence. */
export function mixedText({ service, current, behind }: MixedRelease): string {
  return `${service} runs an older release on ${nameList(behind)} than on ${nameList(current)}`;
}

/** The advice for a service that runs different code on different nodes. */
export const MIXED_ADVICE = "deploy it again, with --on for each node that is behind";
