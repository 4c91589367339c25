import {
  GIB,
  KIB,
  LABELS_BYTES_MAX,
  LABELS_MAX,
  NODE_NAME,
  parseDurationMs,
  parseSizeBytes,
  PORT_MAX,
  SECOND,
} from "../../../base/mod.ts";
import {
  between,
  BOOLEAN,
  duration,
  key,
  listOf,
  oneOf,
  refined,
  text,
  type Values,
  valuesOrDefaults,
  wholeNumber,
} from "../../toml/mod.ts";
import { isHost, parseHostPort } from "./host_port.ts";
import { ipVersion } from "./ip_version.ts";
import {
  ADDRESS_RANGE,
  amountOrOff,
  EMAIL,
  HOST_NAME,
  HTTPS_URL,
  LABELS,
  listenAddress,
  LOOPBACK,
  ORIGIN,
  PORT_RANGE,
  publicAddress,
} from "./node_value_types.ts";
import { WEIGHT, WEIGHT_DEFAULT } from "./node_weight.ts";
import { CAPS } from "./limit_types.ts";

/** The port on which an agent listens by default, if it is free: UDP for QUIC, and TCP for TLS. */
export const NODE_PORT = 9043;
/** The UDP port that an agent uses for gossip by default, if it is free. */
export const GOSSIP_PORT = 9044;
/** The entry of `managers` that means all nodes of the cluster. */
export const EVERY_NODE = "*";

const NAME_RULE = "letters, digits, dots, hyphens and underscores, the first and the last a letter or digit";
/** The value type of a region or zone. It is short because every entry of the gossiped service catalog carries both. */
const LOCATION = text(`1 to 32 ${NAME_RULE}`, (name) => /^[a-z0-9](?:[a-z0-9._-]{0,30}[a-z0-9])?$/i.test(name));
/**
 * The value type of a node's address list. It is limited because the node's record, with its addresses, must fit into
 * one packet.
 */
const ADDRESSES = refined(
  listOf(text('1 to 8 names or IP addresses such as "203.0.113.7", 256 characters together', isHost), 8),
  (hosts): readonly string[] | undefined => hosts.length > 0 && hosts.join("").length <= 256 ? hosts : undefined,
);
/** The value type of the seed list. It is limited because a node contacts all its seeds repeatedly. */
const SEEDS = listOf(
  text('at most 16 of "HOST:PORT", an IPv6 address in brackets', (seed) => !!parseHostPort(seed)),
  16,
);
const MANAGERS = listOf(
  text(`at most 64 names or ids of nodes, or "${EVERY_NODE}"`, (name) => name === EVERY_NODE || NODE_NAME.test(name)),
  64,
);

/** The keys of `node.toml`. `make reference` writes `docs/reference/node-toml.md` from them. */
export const NODE_KEYS = {
  node: {
    id: key("node.id", text(`1 to 63 ${NAME_RULE}`, (id) => NODE_NAME.test(id)), {
      isRequired: true,
      option: "init --node-id",
      doc: "The node's name. A member of a cluster keeps the name that it joined with.",
    }),
    region: key("node.region", LOCATION, {
      default: "default",
      option: "init --region",
      doc: "The node's location. Callers prefer instances in their own zone, then in their own region.",
    }),
    zone: key("node.zone", LOCATION, {
      default: "default",
      option: "init --zone",
      doc: "A part of the region that fails as one.",
    }),
    weight: key("node.weight", WEIGHT, {
      default: WEIGHT_DEFAULT,
      doc:
        "The node's share of calls. With 2, its instances get twice the calls of those on other nodes; with 0 they stand by. Needs no restart.",
    }),
    // The heartbeat is limited to between 100 ms and 5 min. Below that, 200 workers would keep the agent busy. Above
    // it, a hang would go unnoticed for a quarter of an hour.
    heartbeatMs: key("node.heartbeat", duration("100ms", "5m"), {
      default: 5 * SECOND,
      doc: "The interval of each instance's heartbeat. The agent notices a hanging instance after three intervals.",
    }),
    labels: key("node.labels", LABELS, {
      default: {},
      doc:
        `Labels for a service's \`where\`: up to ${LABELS_MAX}, of ${LABELS_BYTES_MAX} characters together, in any letter case.`,
    }),
    capacity: key("node.capacity", between(0, 10_000, "a number from 0 to 10000"), {
      unset: "min(cores, GiB), not rounded",
      doc:
        "The node's relative share of the replicas that the cluster places. It is a weight, not a limit. With 0 the node gets no replica.",
    }),
    caps: key("node.caps", CAPS, {
      default: {},
      doc: "The most memory and CPU that the confined services of each application may use together on this node.",
    }),
  },
  network: {
    host: key(
      "network.host",
      text('an IP address of this machine, such as "192.0.2.7"', (host) => ipVersion(host) !== 0),
      {
        default: "::",
        doc: 'The interface to listen at. `"::"` is all of them, of IPv4 too.',
      },
    ),
    addresses: key("network.addresses", ADDRESSES, {
      unset: "this machine's own",
      doc: "The addresses at which other nodes reach this node.",
    }),
    port: key("network.port", wholeNumber(0, PORT_MAX), {
      unset: `${NODE_PORT}, any if taken`,
      doc: "The agent's port, UDP and TCP. 0 is any free port.",
    }),
    gossipPort: key("network.gossip_port", wholeNumber(0, PORT_MAX), {
      unset: `${GOSSIP_PORT}, any if taken`,
      doc: "The UDP port for gossip. 0 is any free port.",
    }),
    instancePorts: key("network.instance_ports", PORT_RANGE, {
      unset: "any",
      doc: "The ports that instances listen at, UDP and TCP.",
    }),
    seeds: key("network.seeds", SEEDS, {
      default: [],
      doc: "The gossip addresses of the nodes that this node contacts first. It resolves their names each time.",
    }),
    isMulticast: key("network.multicast", BOOLEAN, { default: true, doc: "Whether to look for nodes on the LAN." }),
    multicastPort: key("network.multicast_port", wholeNumber(1, PORT_MAX), {
      default: 9042,
      doc: "The UDP port for `multicast`.",
    }),
    preset: key("network.preset", oneOf(["lan", "wan", "local"]), {
      default: "lan",
      doc: 'Timings for the distance between nodes. `"local"` is for one machine.',
    }),
    managers: key("network.managers", MANAGERS, {
      default: [EVERY_NODE],
      doc: "The nodes that may inspect and manage this node.",
    }),
  },
  gateway: {
    http: listener("http", 8080, "The address that serves calls over HTTP, the dashboard and metrics."),
    consul: listener("consul", 8500, "The address that serves the catalog in Consul's API."),
    dns: listener("dns", 8600, "The address that serves the catalog in DNS, over UDP and TCP."),
    hosts: key("gateway.hosts", listOf(HOST_NAME, 256), {
      default: [],
      option: "gateway --hosts",
      doc: "Names under which clients reach the gateway. Addresses and `localhost` need no entry.",
    }),
    origins: key("gateway.origins", listOf(ORIGIN, 256), {
      default: [],
      option: "gateway --origins",
      doc: "The origins of the web pages that may call the gateway (CORS).",
    }),
    trustedProxies: key("gateway.trusted_proxies", listOf(ADDRESS_RANGE, 256), {
      default: [],
      option: "gateway --trusted-proxies",
      doc:
        "The proxies whose `X-Forwarded-*` headers the gateway [passes on](../services/http.md#behind-another-proxy).",
    }),
    tokens: key("gateway.tokens", BOOLEAN, {
      default: true,
      option: "gateway --tokens",
      doc:
        "Whether requests to a loopback address need a token, too. With `false`, any proxy on the machine publishes all services.",
    }),
    isPublic: key("gateway.public", BOOLEAN, {
      default: false,
      option: "gateway --public",
      doc: "Whether to serve the published hosts to the internet, [over HTTPS](../operating/https.md).",
    }),
    publicHttp: key("gateway.public_http", publicAddress(80), {
      default: { host: "::", port: 80 },
      option: "gateway --public-http",
      doc: "The public listener for redirects and challenges. Port 80 of each host has to lead to it.",
    }),
    publicHttps: key("gateway.public_https", publicAddress(443), {
      default: { host: "::", port: 443 },
      option: "gateway --public-https",
      doc: "The public listener for HTTPS.",
    }),
    publicRate: key("gateway.public_rate", wholeNumber(0, 1_000_000), {
      default: 0,
      option: "gateway --public-rate",
      doc: "Requests a second for each client address at the public listeners. 0 is no limit.",
    }),
    acmeEmail: key("gateway.acme_email", EMAIL, {
      option: "gateway --acme-email",
      doc: "The contact address that the certificate authority gets.",
    }),
    acmeUrl: key("gateway.acme_url", HTTPS_URL, {
      default: "https://acme-v02.api.letsencrypt.org/directory",
      option: "gateway --acme-url",
      doc: "The ACME directory of the certificate authority.",
    }),
    acmeCa: key("gateway.acme_ca", text("the path of a file"), {
      option: "gateway --acme-ca",
      doc: "A PEM file of the roots to trust for `acme_url`. A relative path begins at the home.",
    }),
  },
  registry: {
    maxAgeMs: key("registry.max_age", amountOrOff('a duration such as "30d"', parseDurationMs, Infinity), {
      default: Infinity,
      doc: "The node refuses an author's history whose last record is older than this. Authors sign a record weekly.",
    }),
    minAgeMs: key("registry.min_age", amountOrOff('a duration such as "3d"', parseDurationMs, 0), {
      default: 0,
      doc:
        "The node skips releases that are younger than this, which gives their authors time to notice a stolen key. " +
        "Without it, `cell lend` lets updates wait for a day.",
    }),
    keepBytes: key("registry.keep", amountOrOff('a size such as "2GiB"', parseSizeBytes, 0), {
      default: 2 * GIB,
      doc: "The total size of unused registry packages that the node keeps for other nodes.",
    }),
    isSeed: key("registry.seed", BOOLEAN, {
      doc: "If true, the agent fetches the open releases that this machine calls or runs, and serves them to anyone. " +
        "It also relays for the hosts of all trusted authors. Needs no restart.",
    }),
    relayBytesPerSecond: key("registry.relay_rate", amountOrOff('a size such as "1MiB"', parseSizeBytes, 0), {
      default: 256 * KIB,
      doc:
        "The bytes per second that a host or seed of the open network relays, for all callers together. Needs no restart.",
    }),
    relayHostsMax: key("registry.relay_hosts", wholeNumber(0, 256), {
      default: 32,
      doc:
        "The number of machines behind routers for which a host or seed of the open network relays. Needs no restart.",
    }),
  },
};

/** `[network]`: how this node listens to the others and finds them. */
export type NetworkSettings = Readonly<Values<typeof NODE_KEYS.network>>;
/** The `[gateway]` table of node.toml. An address is false for a disabled listener. */
export type GatewaySettings = Readonly<Values<typeof NODE_KEYS.gateway>>;
/** The `[registry]` table of node.toml. */
export type RegistrySettings = Readonly<Values<typeof NODE_KEYS.registry>>;

/** The settings of a node without `[network]`. */
export const NETWORK_DEFAULTS: NetworkSettings = valuesOrDefaults(NODE_KEYS.network);
/** The settings of an empty `[gateway]`. */
export const GATEWAY_DEFAULTS: GatewaySettings = valuesOrDefaults(NODE_KEYS.gateway);
/** The settings of a node without `[registry]`. */
export const REGISTRY_DEFAULTS: RegistrySettings = valuesOrDefaults(NODE_KEYS.registry);

function listener(name: string, port: number, doc: string) {
  return key(`gateway.${name}`, listenAddress(port), {
    default: { host: LOOPBACK, port },
    option: `gateway --${name}`,
    doc,
  });
}
