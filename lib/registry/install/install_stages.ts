import type { InstallRequest } from "../../service/agent_api/mod.ts";
import { isSame, type PlanStep } from "./install_plan.ts";

/**
 * Groups a plan's requests into sequential stages. A service comes after all its dependencies, including indirect ones
 * through unchanged services. The services of a cycle share a stage, and so do a breaking release and its callers.
 */
export function stagesOf(steps: readonly PlanStep[]): InstallRequest[][] {
  const calls = steps.flatMap(({ name, release: { dependencies } }) =>
    steps.filter(({ release }) => dependencies.some((one) => isSame(one, release))).map((callee) => ({ name, callee }))
  );
  const forward = calls.map(({ name, callee }): Edge => [name, callee.name]);
  const backward = calls.filter(({ callee }) => callee.breaksCallers).map((
    { name, callee },
  ): Edge => [callee.name, name]);
  const needs = reachable(steps, forward);
  const awaits = reachable(steps, [...forward, ...backward]);
  // The agent takes the requests of a stage in their order, so a dependency comes first there, too.
  let waiting = steps.flatMap(({ request }) => request ?? [])
    .sort((a, b) => needs.get(a.name)!.size - needs.get(b.name)!.size);
  const stages: InstallRequest[][] = [];
  while (waiting.length > 0) {
    const stage = waiting.filter(({ name }) =>
      waiting.every((other) => !awaits.get(name)!.has(other.name) || awaits.get(other.name)!.has(name))
    );
    stages.push(stage);
    waiting = waiting.filter((one) => !stage.includes(one));
  }
  return stages;
}

type Edge = readonly [from: string, to: string];

/** Maps each name to the names reachable from it, including itself. */
function reachable(steps: readonly PlanStep[], edges: readonly Edge[]): Map<string, Set<string>> {
  const outgoing = Map.groupBy(edges, ([from]) => from);
  return new Map(steps.map(({ name }) => {
    const reached = new Set([name]);
    for (const from of reached) for (const [, to] of outgoing.get(from) ?? []) reached.add(to);
    return [name, reached];
  }));
}
