/** Orders the services of a deploy. Compose restarts a program that starts before its database, but a deploy would fail. */
import { reachableFrom } from "../../project/app/mod.ts";
import type { Context } from "./context.ts";
import type { Service } from "./service.ts";

/** The names of the services that are ready before a service starts. */
export interface Connections {
  readonly uses: string[];
  /** The jobs, and the services with which it shares no network. */
  readonly after: string[];
}

/** Orders the services by `depends_on` and `links`, and also puts servers and migrations before the programs. */
export function connect({ notes }: Context, services: readonly Service[]): Map<Service, Connections> {
  const connections = new Map(services.map((one): [Service, Connections] => [one, { uses: [], after: [] }]));
  const needs = new Map(services.map(({ name }): [string, string[]] => [name, []]));
  const pairs = services.flatMap((from) => services.filter((to) => to !== from).map((to) => [from, to] as const));
  const add = (from: Service, to: Service): void => {
    needs.get(from.name)!.push(to.name);
    connections.get(from)![canUse(from, to) ? "uses" : "after"].push(to.name);
  };
  // A deploy refuses a circle with `after`, and starts the services of another circle together.
  const isCircle = (from: Service, to: Service): boolean => reachableFrom(to.name, needs).has(from.name);

  // `needs` has the links first, and the first service in `uses` gets an alias that two of them have.
  const rank = ([from, to]: readonly [Service, Service]): number => [...from.needs.keys()].indexOf(to.key);
  const written = pairs.filter((pair) => rank(pair) >= 0).sort((one, other) => rank(one) - rank(other));
  for (const [from, to] of written) if (canUse(from, to)) add(from, to);
  for (const [from, to] of written.filter(([from, to]) => !canUse(from, to))) {
    if (!isCircle(from, to)) add(from, to);
    else {
      notes.demand(
        from.needs.get(to.key)!.at,
        `${from.name} does not wait for ${to.name}, because that uses it. Shorten uses, and add ${to.name} to after`,
      );
    }
  }
  for (const isImplied of [mayUseServer, mayNeedTables]) {
    for (const [from, to] of pairs) {
      if (!from.needs.has(to.key) && isImplied(from, to) && !isCircle(from, to)) add(from, to);
    }
  }
  return connections;
}

function canUse(from: Service, to: Service): boolean {
  return !to.isJob && !from.networks.isDisjointFrom(to.networks);
}

function mayUseServer(from: Service, to: Service): boolean {
  return from.server === undefined && to.server !== undefined && canUse(from, to);
}

function mayNeedTables(from: Service, to: Service): boolean {
  return from.server === undefined && !from.isJob && to.isJob === true && to.name.includes("migrat");
}
