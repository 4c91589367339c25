import { isIP } from "node:net";
import { optionError, parseBoolean, PORT_MAX, withReason } from "../../base/mod.ts";
import { meaningsOf } from "../../host/home/mod.ts";
import type { Limited } from "../core/mod.ts";

/** The default UDP port, used if it is free. */
export const DHT_PORT = 9045;
const LIMITED: readonly Limited[] = ["all", "remote", "none"];

/** The bootstrap nodes of BitTorrent's network. They are asked only with `isPublic`. */
export const PUBLIC_ROUTERS: readonly string[] = [
  "router.bittorrent.com:6881",
  "dht.transmissionbt.com:6881",
  "router.utorrent.com:6881",
  "dht.libtorrent.org:25401",
];

/** The settings of the DHT role. */
export interface DhtSettings {
  /** IP addresses to listen at, a socket for each. */
  readonly hosts: readonly string[];
  /** The UDP port. 0 means any; undefined means `DHT_PORT`, or any port if that is taken. */
  readonly port: number | undefined;
  /** The HOST:PORT of bootstrap nodes. With `isPublic`, this includes the public routers. */
  readonly bootstrapNodes: readonly string[];
  readonly isPublic: boolean;
  /** Whether the node finds its neighbours by multicast, and talks to no address outside of the LAN. */
  readonly isLan?: true;
  readonly isReadOnly: boolean;
  readonly limited: Limited;
}

type Environment = { readonly [name: string]: string | undefined };

/** Reads the variables `DHT_*`. `nodeHost` is where the node listens; "::" is both families. Throws INVALID_ARGUMENT. */
export function readDhtSettings(env: Environment, nodeHost: string): DhtSettings {
  const words = (name: string): string[] => (env[variableOf(name)] ?? "").split(/[\s,]+/).filter((word) => word !== "");
  const one = <T>(name: string, expected: string, read: (word: string) => T | undefined): T | undefined => {
    const word = words(name).at(-1);
    const value = word === undefined ? undefined : read(word.toLowerCase());
    if (word !== undefined && value === undefined) throw wrong(nameOf(name), expected, word);
    return value;
  };
  const isOn = (name: string): boolean => one(name, "true or false", parseBoolean) ?? false;
  const hosts = words("host").map((host) => host.replace(/^\[(.*)\]$/, "$1").replace(/^localhost$/i, "127.0.0.1"));
  const wrongHost = hosts.find((host) => isIP(host) === 0);
  if (wrongHost !== undefined) throw wrong(nameOf("host"), "an IP address of this machine", wrongHost);
  const isPublic = isOn("public");
  const isLan = isOn("lan");
  if (isLan && isPublic) throw wrong(nameOf("lan"), "no --public beside it, since it keeps to the LAN", "--public");
  return {
    hosts: hosts.length > 0 ? [...new Set(hosts)] : nodeHost === "::" ? ["0.0.0.0", "::"] : [nodeHost],
    port: one("port", `0 to ${PORT_MAX}`, (word) => /^\d+$/.test(word) && +word <= PORT_MAX ? +word : undefined),
    bootstrapNodes: [
      ...words("bootstrap").map((word) => parseBootstrapNode(word, nameOf("bootstrap"))),
      ...isPublic ? PUBLIC_ROUTERS : [],
    ],
    isPublic,
    ...isLan && { isLan },
    isReadOnly: isOn("read-only"),
    // The limits are made for the internet. On a LAN all queries go to the same few nodes, which would take seconds each.
    limited: one("limits", "all, remote or none", (word) => LIMITED.find((whom) => whom === word)) ??
      (isLan ? "none" : "remote"),
  };
}

/**
 * Normalizes an address to HOST:PORT, adding the default port. Throws INVALID_ARGUMENT, with `what` as the setting's
 * name.
 */
export function parseBootstrapNode(text: string, what: string): string {
  const [meaning] = meaningsOf(text.trim(), DHT_PORT);
  // Reject a bare port number, which a resolver would read as an IP address.
  if (meaning !== undefined && !/^\d+:\d+$/.test(meaning)) return meaning;
  throw wrong(what, `HOST:PORT, such as 192.0.2.7:${DHT_PORT}`, text);
}

function variableOf(name: string): string {
  return `DHT_${name.toUpperCase().replace("-", "_")}`;
}

function nameOf(name: string): string {
  return `--${name} (${variableOf(name)})`;
}

function wrong(what: string, expected: string, found: string): Error {
  return withReason(optionError(what, expected, JSON.stringify(found.slice(0, 80))), { kind: "role-option" });
}
