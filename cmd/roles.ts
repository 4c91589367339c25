import type { RoleEntry } from "../lib/service/role/mod.ts";

/**
 * The built-in roles other than the agent, in the order of the help. Each is a command and can be deployed. Only the
 * process that runs a role loads its code.
 */
export const ROLES: readonly RoleEntry[] = [{
  name: "consensus",
  summary: "keys and values that several machines agree on",
  example: "cell kv put greeting hello",
  swap: "after",
  isSpread: true,
  // Enlarge the thread pool. One thread syncs the Raft log constantly and another saves the store, and on two cores the
  // default pool has no others.
  env: { UV_THREADPOOL_SIZE: "8" },
  idempotent: [
    "read",
    "range",
    "keep_alive",
    "leases",
    "queue",
    "rules",
    "status",
    "standing",
    "findings",
    "members",
    "test_removal",
    "identify",
  ],
  admit: async (service) => (await import("../lib/store/mod.ts")).admitStore(service),
  settle: async (service, instances) => (await import("../lib/store/mod.ts")).settleStore(service, instances),
  dismiss: async (nodeId, remaining) =>
    (await import("./store/consensus/decommission_members.ts")).decommissionMembers(
      { roles: ROLES },
      nodeId,
      remaining,
    ),
  schema: async () => (await import("../lib/store/role_schema.json")).default as never,
  load: async () => (await import("./store/consensus/load_role.ts")).consensusRole(),
}, {
  name: "dht",
  summary: "signed values and services, across the internet",
  example: "cell dht put greeting hello",
  swap: "after",
  options: [
    { flags: "--bootstrap <host:port>", description: "a node to join through; repeatable", variable: "DHT_BOOTSTRAP" },
    { flags: "--lan", description: "find the LAN's nodes, and talk to no others", variable: "DHT_LAN" },
    {
      flags: "--public",
      description: "join BitTorrent's DHT, and map the port",
      variable: "DHT_PUBLIC",
    },
    {
      flags: "--host <address>",
      description: "listen here (default: as the node)",
      variable: "DHT_HOST",
    },
    {
      flags: "--port <number>",
      description: "UDP (default: 9045 if it is free)",
      variable: "DHT_PORT",
    },
    {
      flags: "--read-only",
      description: "never answer: others cannot reach it",
      variable: "DHT_READ_ONLY",
    },
    {
      flags: "--limits <whom>",
      description: "rate limits per address: all, remote (default), none",
      variable: "DHT_LIMITS",
    },
  ],
  idempotent: ["get", "announce", "withdraw", "providers", "join", "stats"],
  schema: async () => (await import("../lib/dht/role_schema.json")).default as never,
  load: async () => new (await import("../lib/dht/mod.ts")).DhtRole(),
}, {
  name: "vivaldi",
  summary: "round trips, and the nearest instances",
  example: "cell call vivaldi stats",
  idempotent: ["get", "route", "distance", "stats"],
  schema: async () => (await import("../lib/cluster/vivaldi_role/role_schema.json")).default as never,
  load: async () => (await import("../lib/cluster/vivaldi_role/mod.ts")).vivaldiRole(),
}, {
  name: "gateway",
  summary: "HTTP, dashboard, metrics, Consul API and DNS",
  example: "cell call gateway status",
  swap: "after",
  isApart: true,
  helpExamples: [
    ["cell gateway", "until SIGTERM or Ctrl-C"],
    ["cell deploy gateway --dns false", "the agent keeps it running"],
    ["cell dashboard", "opens its page"],
  ],
  options: [
    { flags: "--http <address>", description: "default: 127.0.0.1:8080; or false", variable: "GATEWAY_HTTP" },
    { flags: "--consul <address>", description: "default: 127.0.0.1:8500; or false", variable: "GATEWAY_CONSUL" },
    { flags: "--dns <address>", description: "default: 127.0.0.1:8600; or false", variable: "GATEWAY_DNS" },
    { flags: "--hosts <names>", description: "names under which clients reach it", variable: "GATEWAY_HOSTS" },
    { flags: "--origins <urls>", description: "origins of web pages that may call", variable: "GATEWAY_ORIGINS" },
    {
      flags: "--trusted-proxies <ips>",
      description: "proxies whose X-Forwarded-* is trusted",
      variable: "GATEWAY_TRUSTED_PROXIES",
    },
    {
      flags: "--tokens",
      description: "ask for tokens on loopback, too (default)",
      variable: "GATEWAY_TOKENS",
      guard: "serve every user of its machine without a token",
    },
    {
      flags: "--public",
      description: "serve the published hosts over HTTPS",
      variable: "GATEWAY_PUBLIC",
      loss: "take the published hosts off the internet",
    },
    { flags: "--public-http <port>", description: "default: 80", variable: "GATEWAY_PUBLIC_HTTP" },
    { flags: "--public-https <port>", description: "default: 443", variable: "GATEWAY_PUBLIC_HTTPS" },
    {
      flags: "--public-rate <count>",
      description: "requests a second for each client",
      variable: "GATEWAY_PUBLIC_RATE",
    },
    { flags: "--acme-email <address>", description: "for the certificate authority", variable: "GATEWAY_ACME_EMAIL" },
    { flags: "--acme-url <url>", description: "default: Let's Encrypt", variable: "GATEWAY_ACME_URL" },
    { flags: "--acme-ca <file>", description: "roots to trust for that URL", variable: "GATEWAY_ACME_CA" },
  ],
  idempotent: ["status", "findings"],
  schema: async () => (await import("../lib/gateway/role_schema.json")).default as never,
  load: async () => new (await import("../lib/gateway/mod.ts")).GatewayRole(ROLES),
}, {
  name: "autoscaler",
  summary: "the scaling policies of services",
  example: "cell call autoscaler policy hello",
  idempotent: ["registerPolicy", "policy", "status"],
  schema: async () => (await import("../lib/agent/autoscaler/role/role_schema.json")).default as never,
  load: async () => (await import("../lib/agent/autoscaler/role/mod.ts")).autoscalerRole(),
}];
