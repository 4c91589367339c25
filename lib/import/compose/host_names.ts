/** The names under which the services reach each other. An application's network resolves all of them. */
import { CELL_KEYS } from "../../package/mod.ts";
import { type Setting, setting, validName } from "../proposal/mod.ts";
import type { Context } from "./context.ts";
import type { Entry } from "./entry.ts";
import { type Service, textsOf } from "./service.ts";
import { problemOf } from "./value_problem.ts";

/** The network of a service that names none. */
export const DEFAULT_NETWORK = "default";

/** The services by all the names under which `from` reaches them in Compose. */
export function hostsFor(from: Service, services: readonly Service[]): Map<string, Service> {
  const links = from.entry.get("links").texts().map((link) => link.split(":"));
  const aliasesOf = ({ key, entry }: Service): string[] => [
    ...entry.get("container_name").texts(),
    ...entry.get("hostname").texts().filter((name) => name !== "localhost"),
    ...[...entry.get("networks").fields().values()].flatMap((network) => network.get("aliases").texts()),
    ...links.filter(([linked]) => linked === key).flat(),
  ];
  return new Map([
    ...services.flatMap((service) => aliasesOf(service).map((alias) => [alias, service] as const)),
    ...services.map((service) => [service.key, service] as const),
  ]);
}

/** The names that Compose generates for a service's first container, as far as the variables and commands use them. */
export function containerNamesOf({ root }: Context, { key }: Service, services: readonly Service[]): string[] {
  const project = root.origin.variables.find("COMPOSE_PROJECT_NAME");
  const words = new Set(services.flatMap(textsOf).flatMap((text) => text.split(/[^\w-]+/)));
  return ["-", "_"].map((mark) => [project, key, 1].join(mark)).filter((name) => words.has(name));
}

/** The networks of a service in the Compose file. */
export function networksOf(entry: Entry): Set<string> {
  if (entry.get("network_mode").text() === "none") return new Set();
  const names = [...entry.get("networks").fields().keys()];
  return new Set(names.length > 0 ? names : [DEFAULT_NETWORK]);
}

/** Returns `aliases`, `networks` and the ban on the internet, and notes the parts of Compose's networks that Cell lacks. */
export function networkSettings(context: Context, service: Service): Setting[] {
  const { name, entry } = service;
  noteNetworks(context, service);
  const aliases: string[] = [];
  for (const alias of service.aliases) {
    if (alias === name || alias === "") continue;
    const problem = problemOf(CELL_KEYS.service.aliases.type, [...aliases, alias]);
    if (problem === undefined) aliases.push(alias);
    else context.notes.mention(entry.at, `${name}: the name ${alias} does not resolve, because aliases cannot have it`);
  }
  const { type } = CELL_KEYS.service.networks;
  const networks = [...service.networks].map((one) => problemOf(type, [one]) ? validName(one) : one);
  const problem = problemOf(type, networks);
  if (problem !== undefined) throw entry.get("networks").refused(problem);
  const isInternal = (network: string): boolean => context.root.get("networks").get(network).get("internal").isTrue();
  const reach = service.networks.values().every(isInternal) ? "cluster" : undefined;
  const isDefault = networks.length === 1 && networks[0] === DEFAULT_NETWORK;
  return [
    ...setting("cell", "aliases", aliases),
    ...isDefault ? [] : [{ table: "cell", key: "networks", value: networks }],
    ...setting("cell.capsid", "network", reach, "As in Compose, it does not reach the internet."),
  ];
}

function noteNetworks({ notes, root }: Context, service: Service): void {
  const { name, env, commands, entry } = service;
  for (const [network, use] of entry.get("networks").fields()) {
    notes.otherKeys(`${name}'s network ${network}`, use, ["aliases"]);
  }
  for (const network of service.networks) {
    const definition = root.get("networks").get(network);
    notes.otherKeys(`the network ${network}`, definition, ["name", "driver", "external", "internal"]);
    if ((definition.get("external").value ?? "false") === "false") continue;
    notes.mention(definition.at, `the network ${network} has only this application's services. Name others in uses`);
  }
  const texts = [
    ...env.values(),
    ...[...commands].map(([key, words]) => ({ text: `${words}`, at: entry.get(key).at })),
  ];
  for (const { at } of texts.filter(({ text }) => text.includes("host.docker.internal"))) {
    notes.demand(at, `${name}: host.docker.internal does not resolve. Write the machine's address in its network`);
  }
}
