/** Turns `[app] network = "shared"` into one setting of each package: the services that it reaches, with their names. */
import { CellError, type NetworkMember } from "../../base/mod.ts";
import type { PeerNames } from "../../service/proxy_protocol/mod.ts";
import { PEERS_KEY } from "./network_keys.ts";
import { needsProgramFormat, programSettings } from "./program_settings.ts";
import type { ServiceConfig } from "./service_config.ts";

const DEFAULT_NETWORKS: readonly string[] = ["default"];

/** Returns the members of an application's network. A service with only typed methods has no port, and is none. */
export function networkMembers(services: readonly { name: string; config: ServiceConfig }[]): NetworkMember[] {
  return services.filter(({ config }) => needsProgramFormat(config))
    .map(({ name, config: { aliases = [], networks = DEFAULT_NETWORKS } }) => ({ name, aliases, networks }));
}

/**
 * Adds its peers to the configuration of the service with this short name. `members` is undefined unless the network is
 * shared. Throws INVALID_ARGUMENT if the service then has a key of the network.
 */
export function withPeers(
  config: ServiceConfig,
  name: string,
  members: readonly NetworkMember[] | undefined,
): ServiceConfig {
  const stray = (["aliases", "networks"] as const).find((key) => config[key] !== undefined);
  if (members === undefined && stray !== undefined) {
    throw new CellError("INVALID_ARGUMENT", `${name}: [cell] ${stray} needs an application with network = "shared"`);
  }
  const own = members?.find((member) => member.name === name);
  if (own === undefined) return config;
  const peers = peerNames(own, members!, programSettings(config).uses);
  return { ...config, settings: { ...config.settings, [PEERS_KEY.path]: peers } };
}

/**
 * Gives each name to one of the services that share a network with `own`. A used service comes first, since two services
 * may each know their own database as `db`. Then names win over aliases.
 */
function peerNames(own: NetworkMember, members: readonly NetworkMember[], uses: readonly string[]): PeerNames {
  const peers = members.filter((one) => one === own || one.networks.some((name) => own.networks.includes(name)));
  const names = (ones: readonly NetworkMember[]): [string, string][] => ones.map(({ name }) => [name, name]);
  const aliases = (ones: readonly NetworkMember[]): [string, string][] =>
    ones.flatMap(({ name, aliases }) => aliases.map((alias): [string, string] => [alias, name]));
  const used = uses.flatMap((name) => peers.filter((one) => one.name === name));
  const claims = [...names([own, ...used]), ...aliases(used), ...names(peers), ...aliases([own, ...peers])];
  const owners = new Map(claims.toReversed());
  return Object.fromEntries(
    peers.map(({ name }) => [name, [...owners.keys()].filter((host) => owners.get(host) === name).sort()]),
  );
}
