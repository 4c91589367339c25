/**
 * Checks a delegation at the name servers of the parent domain. A resolver would not show the NS records that they
 * have, and would remember a missing record for up to hours after the user has added it.
 */
import { lookup, Resolver } from "node:dns/promises";
import { isIPv4 } from "node:net";
import { answerWithin, formatAddress, SECOND } from "../../lib/base/mod.ts";
import { askServer, type ServerReply, TYPE } from "../../lib/net/dns/mod.ts";
import type { Delegation } from "../../lib/service/agent_api/mod.ts";

const DNS_PORT = 53;
const LOOKUP_MS_MAX = 5 * SECOND;
/** The number of the parent's addresses that are tried. */
const PARENT_SERVERS_MAX = 4;

/** A record for the user's DNS provider. */
export interface NeededRecord {
  readonly name: string;
  readonly type: "NS" | "A" | "AAAA";
  readonly value: string;
}

/** The result of a check. */
export interface DelegationCheck {
  /** `isPresent` is null if no name server of the parent has answered. */
  readonly records: readonly (NeededRecord & { readonly isPresent: boolean | null })[];
  readonly problems: readonly string[];
}

/** Compares the parent's records with the needed ones, and asks each public node over UDP and TCP. */
export async function checkDelegation(delegation: Delegation): Promise<DelegationCheck> {
  const [atParent, silent] = await Promise.all([checkParent(delegation), silentServers(delegation)]);
  return { ...atParent, problems: [...atParent.problems, ...silent] };
}

function neededRecords({ name, nodes }: Delegation): NeededRecord[] {
  return nodes.flatMap(({ nameServer, addresses }): NeededRecord[] =>
    nameServer === null ? [] : [
      { name, type: "NS", value: nameServer },
      ...addresses.map((value) => ({ name: nameServer, type: isIPv4(value) ? "A" : "AAAA", value } as const)),
    ]
  );
}

async function checkParent(delegation: Delegation): Promise<DelegationCheck> {
  const { name } = delegation;
  const needed = neededRecords(delegation);
  const server = await answeringParent(name);
  if (server === undefined) {
    const problem = `the records are not checked: no name server of the domain above ${name} answers this machine`;
    return { records: needed.map((record) => ({ ...record, isPresent: null })), problems: [problem] };
  }
  const sets = [...Map.groupBy(needed, (record) => `${record.name} ${record.type}`).values()];
  const found = (await Promise.all(sets.map(async ([first]) => {
    const { name, type } = first!;
    const { records = [] } = await ask(server, name, TYPE[type]) ?? {};
    return records.filter((one) => one.name === name && one.type === TYPE[type])
      .map(({ value }): NeededRecord => ({ name, type, value }));
  }))).flat();
  const isIn = (all: readonly NeededRecord[], one: NeededRecord): boolean =>
    all.some((other) => Bun.deepEquals(other, one));
  const records = needed.map((record) => ({ ...record, isPresent: isIn(found, record) }));
  const surplus = found.filter((record) => !isIn(needed, record))
    .map(({ name, type, value }) =>
      `the record ${name} ${type} ${value} is not needed. Remove it once the others are there`
    );
  const missing = "records are missing. Add them at your DNS provider, and run this command again";
  return { records, problems: [...records.every(({ isPresent }) => isPresent) ? [] : [missing], ...surplus] };
}

/** The address of a name server that answers for the closest zone above `name`. */
async function answeringParent(name: string): Promise<string | undefined> {
  const resolver = new Resolver({ timeout: LOOKUP_MS_MAX, tries: 1 });
  const orNone = async <Item>(query: Promise<Item[]>): Promise<Item[]> =>
    await answerWithin(query.catch(() => []), LOOKUP_MS_MAX) ?? [];
  try {
    for (let labels = name.split(".").slice(1); labels.length > 1; labels = labels.slice(1)) {
      const zone = labels.join(".");
      const hosts = await orNone(resolver.resolveNs(zone));
      if (hosts.length === 0) continue;
      const found = await Promise.all(hosts.map((host) => orNone(lookup(host, { all: true }))));
      const addresses = found.flat().sort((one, other) => one.family - other.family).slice(0, PARENT_SERVERS_MAX);
      const replies = await Promise.all(addresses.map(({ address }) => ask(address, zone, TYPE.SOA)));
      return addresses.find((_, index) => replies[index]?.isAuthoritative)?.address;
    }
    return undefined;
  } finally {
    resolver.cancel();
  }
}

async function ask(host: string, name: string, type: number): Promise<ServerReply | undefined> {
  const over = (transport: "udp" | "tcp") => askServer({ host, port: DNS_PORT }, name.split("."), type, transport);
  const reply = await over("udp");
  return reply === undefined || reply.isTruncated ? await over("tcp") : reply;
}

async function silentServers({ name, nodes }: Delegation): Promise<string[]> {
  const open = nodes.flatMap(({ node, addresses, problem }) =>
    problem ? [] : addresses.map((host) => ({ node, host }))
  );
  return (await Promise.all(open.map(async ({ node, host }) => {
    const transports = ["udp", "tcp"] as const;
    const replies = await Promise.all(
      transports.map((transport) => askServer({ host, port: DNS_PORT }, name.split("."), TYPE.SOA, transport)),
    );
    const silent = transports.filter((_, index) => !replies[index]?.isAuthoritative);
    if (silent.length === 0) return [];
    const where = `${formatAddress(host, DNS_PORT)} over ${silent.map((one) => one.toUpperCase()).join(" and ")}`;
    return [`${node} does not answer this machine at ${where}. Open that port in its firewall and the provider's`];
  }))).flat();
}
