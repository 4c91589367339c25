/** The zones `cell` and `consul`, which have the same content. No I/O. */
import { isIP } from "node:net";
import { DATACENTER, type Entry, type ListedNode, type Listing, statusOf } from "./service_listing.ts";
import {
  type Answer,
  type DnsRecord,
  lowerCase,
  type Name,
  nameOf,
  type Question,
  RCODE,
  type RecordData,
  type Reply,
  TYPE,
} from "../../net/dns/mod.ts";
import { shuffle } from "../../base/mod.ts";

const ZONES = ["cell", "consul"];

/** The records of one name; undefined for a name that does not exist. */
type Records = readonly Answer[] | undefined;

/** Answers DNS queries from one snapshot of the cluster's nodes and services. */
export class DnsZone {
  /** The nodes by id, and by lower-case name if that is a valid DNS name and unique. */
  readonly #nodes = new Map<string, ListedNode>();
  /**
   * A cache of the DNS records of queried service names. Only names that exist are cached, so the listing bounds its
   * size.
   */
  readonly #ofServices = new Map<string, Records>();

  /** `serial` is that of the SOA record; `random` gives numbers from 0 to below 1. */
  constructor(readonly listing: Listing, private readonly serial: number, private readonly random: () => number) {
    for (const [name, [node, twin]] of Map.groupBy(listing.nodes, ({ name }) => name.toLowerCase())) {
      if (twin === undefined && nameOf(`${name}.node.consul`)) this.#nodes.set(name, node!);
    }
    for (const node of listing.nodes) this.#nodes.set(node.id, node);
  }

  answer({ name, type: asked }: Question): Reply {
    const labels = lowerCase(name);
    const zone = labels.pop() ?? "";
    if (!ZONES.includes(zone) || asked === TYPE.AXFR || asked === TYPE.IXFR) return { rcode: RCODE.REFUSED };
    const records = labels.length === 0 ? this.#apex(zone) : this.#below(labels, asked === TYPE.SRV, zone);
    const answers = records?.filter(({ type }) => type === "CNAME" || asked === TYPE[type] || asked === TYPE.ANY);
    if (answers !== undefined && answers.length > 0) {
      return { rcode: RCODE.NOERROR, answers: shuffle(answers, this.random) };
    }
    const authority = { name: [zone], ...this.#soa(zone) };
    return { rcode: answers === undefined ? RCODE.NXDOMAIN : RCODE.NOERROR, authority };
  }

  #apex(zone: string): Records {
    return [this.#soa(zone), { type: "NS", ...this.#pointTo(this.listing.self, zone) }];
  }

  /**
   * Returns the records of a name in a zone. Empty non-terminals exist, because resolvers that ask label by label stop
   * at NXDOMAIN (RFC 8020).
   */
  #below(labels: string[], isSrv: boolean, zone: string): Records {
    if (labels.at(-1) === DATACENTER) labels.pop();
    const kind = labels.pop();
    if (kind === undefined || (labels.length === 0 && (kind === "node" || kind === "service"))) return [];
    if (kind === "node") return this.#node(labels.join("."));
    if (kind !== "service") return undefined;
    const last = labels.pop()!;
    if (!last.startsWith("_")) return this.#service(last, labels.join("."), isSrv, zone);
    if (labels.length === 0) return [];
    if (labels.length > 1 || !labels[0]!.startsWith("_")) return undefined;
    return this.#service(labels[0]!.slice(1), last === "_tcp" ? "" : last.slice(1), isSrv, zone);
  }

  #node(name: string): Records {
    const node = this.#nodes.get(name);
    if (node !== undefined) return addressesOf([node]);
    return this.#nodes.keys().some((other) => other.endsWith(`.${name}`)) ? [] : undefined;
  }

  #service(service: string, tag: string, isSrv: boolean, zone: string): Records {
    const key = JSON.stringify([service, tag, isSrv && zone]);
    if (this.#ofServices.has(key)) return this.#ofServices.get(key);
    const all = this.listing.services.get(service) ?? [];
    const entries = healthy(all.filter(({ tags }) => tag === "" || tags.some((one) => one.toLowerCase() === tag)));
    if (entries.length === 0) return undefined;
    const records = isSrv
      ? entries.map(({ node, port }): Answer => ({ type: "SRV", port, ...this.#pointTo(node, zone) }))
      : addressesOf(entries.map(({ node }) => node));
    this.#ofServices.set(key, records);
    return records;
  }

  /** The target of an SRV or NS record, and its address. A target must not be an alias, so a host's own name is used. */
  #pointTo(node: ListedNode, zone: string): { target: Name; additional: DnsRecord[] } {
    const ownName = isIP(node.host) === 0 ? hostName(node) : undefined;
    if (ownName !== undefined) return { target: ownName, additional: [] };
    const name = node.name.toLowerCase();
    const target = nameOf(`${this.#nodes.get(name) === node ? name : node.id}.node.${zone}`)!;
    return { target, additional: addressesOf([node]).map((record) => ({ name: target, ...record })) };
  }

  #soa(zone: string): RecordData {
    return { type: "SOA", server: [zone], mailbox: ["hostmaster", zone], serial: this.serial };
  }
}

/** The passing entries. If there is none, those with a warning: a slow service is better than a name that does not exist. */
function healthy(entries: readonly Entry[]): Entry[] {
  const passing = entries.filter((entry) => statusOf(entry) === "passing");
  return passing.length > 0 ? passing : entries.filter((entry) => statusOf(entry) === "warning");
}

/** Returns one record per distinct address. If all hosts are names, returns a CNAME for the first. */
function addressesOf(nodes: readonly ListedNode[]): RecordData[] {
  const addresses = [...new Set(nodes.map(({ host }) => host))].filter((host) => isIP(host) !== 0);
  if (addresses.length > 0) return addresses.map((address) => ({ type: isIP(address) === 4 ? "A" : "AAAA", address }));
  const target = hostName(nodes[0]!);
  return target === undefined ? [] : [{ type: "CNAME", target }];
}

function hostName({ host }: ListedNode): Name | undefined {
  return nameOf(host.replace(/\.$/, ""));
}
