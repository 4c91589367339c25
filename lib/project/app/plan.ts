/** The order of a deploy. These are pure functions. */

/** The dependencies of a service on the other services. */
export interface ServiceLinks {
  readonly name: string;
  /** The services that this service imports, or names in `uses` or `after`. */
  readonly calls: readonly string[];
  readonly publishes: readonly string[];
  readonly handles: readonly string[];
  /** The services that currently serve this service's hosts and public ports. */
  readonly hostOwners?: readonly string[];
}

/** The plan of a deploy. */
export interface AppPlan {
  /** The services of one step are deployed together, after all steps before it. */
  readonly steps: string[][];
  readonly unchanged: string[];
  /** The services that the application has deployed, and that its folder no longer has. */
  readonly left: string[];
}

/**
 * Orders a deploy with callees before their callers and handlers before their publishers, so that every call and event
 * has a receiver.
 */
export function planDeploy(
  services: readonly ServiceLinks[],
  changed: ReadonlySet<string>,
  deployed: readonly string[],
): AppPlan {
  const needs = new Map(services.map(({ name, calls, publishes }) => {
    const handlers = services.filter(({ handles }) => handles.some((event) => publishes.includes(event)));
    return [name, [...calls, ...handlers.map((handler) => handler.name)]];
  }));
  // When a host moves between services, the new service starts before the old one releases the host, unless it depends
  // on the old one.
  for (const { name, hostOwners = [] } of services) {
    for (const owner of hostOwners) if (!reachableFrom(name, needs).has(owner)) needs.get(owner)?.push(name);
  }
  return {
    steps: stepsOf(needs, changed),
    unchanged: [...needs.keys()].filter((name) => !changed.has(name)).sort(),
    left: deployed.filter((name) => !needs.has(name)).sort(),
  };
}

/**
 * Sorts `chosen` topologically into steps. A name comes after its direct and indirect dependencies. The names of a
 * cycle share one step.
 */
export function stepsOf(needs: ReadonlyMap<string, readonly string[]>, chosen: Iterable<string>): string[][] {
  const waiting = new Map([...chosen].map((name) => [name, reachableFrom(name, needs)]));
  const steps: string[][] = [];
  while (waiting.size > 0) {
    const step = [...waiting].filter(([name, needed]) =>
      [...needed].every((one) => waiting.get(one)?.has(name) ?? true)
    );
    for (const [name] of step) waiting.delete(name);
    steps.push(step.map(([name]) => name).sort());
  }
  return steps;
}

/** Returns `start` with its direct and indirect dependencies. */
export function reachableFrom(start: string, needs: ReadonlyMap<string, readonly string[]>): Set<string> {
  const reached = new Set([start]);
  for (const name of reached) for (const next of needs.get(name) ?? []) reached.add(next);
  return reached;
}
