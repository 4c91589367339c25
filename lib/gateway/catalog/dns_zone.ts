/** The zones `cell` and `consul`, which have the same content. No I/O. */
import { isIP } from "node:net";
import {
  type Answer,
  type DnsRecord,
  type Name,
  nameOf,
  type Question,
  RCODE,
  type Reply,
  TYPE,
} from "./dns_message.ts";
import { DATACENTER, type Entry, type ListedNode, type Listing, statusOf } from "./listing.ts";

const ZONES = ["cell", "consul"];

/** The records of one name; undefined for a name that does not exist. */
type Records = readonly Answer[] | undefined;

/** Answers questions about one listing. */
export class DnsZone {
  /** By id, and by name in lower case where DNS can spell the name and no other node has it. */
  readonly #nodes = new Map<string, ListedNode>();

  /** `serial` is that of the SOA record; `random` gives numbers from 0 to below 1. */
  constructor(readonly listing: Listing, private readonly serial: number, private readonly random: () => number) {
    for (const [name, [node, twin]] of Map.groupBy(listing.nodes, ({ name }) => name.toLowerCase())) {
      if (twin === undefined && nameOf(`${name}.node.consul`)) this.#nodes.set(name, node!);
    }
    for (const node of listing.nodes) this.#nodes.set(node.id, node);
  }

  answer(question: Question): Reply {
    const labels = question.name.map((label) => label.replace(/[A-Z]/g, (letter) => letter.toLowerCase()));
    const zone = labels.pop() ?? "";
    if (!ZONES.includes(zone) || question.type === TYPE.AXFR || question.type === TYPE.IXFR) {
      return { rcode: RCODE.REFUSED };
    }
    const records = labels.length === 0 ? this.#apex(question, zone) : this.#below(question, labels, zone);
    const answers = records?.filter(({ type }) =>
      type === "CNAME" || question.type === TYPE[type] || question.type === TYPE.ANY
    );
    if (answers !== undefined && answers.length > 0) return { rcode: RCODE.NOERROR, answers };
    return { rcode: answers === undefined ? RCODE.NXDOMAIN : RCODE.NOERROR, authority: this.#soa([zone], zone) };
  }

  #apex({ name }: Question, zone: string): Records {
    const { target, additional } = this.#pointTo(this.listing.self, zone);
    return [this.#soa(name, zone), { name, type: "NS", target, additional }];
  }

  /** Names that only have names below them exist too: resolvers that ask label by label stop at NXDOMAIN (RFC 8020). */
  #below(question: Question, labels: string[], zone: string): Records {
    if (labels.at(-1) === DATACENTER) labels.pop();
    const kind = labels.pop();
    if (kind === undefined || (labels.length === 0 && (kind === "node" || kind === "service"))) return [];
    if (kind === "node") return this.#node(question.name, labels.join("."));
    if (kind !== "service") return undefined;
    const last = labels.pop()!;
    if (!last.startsWith("_")) return this.#service(question, last, labels.join("."), zone);
    if (labels.length === 0) return [];
    if (labels.length > 1 || !labels[0]!.startsWith("_")) return undefined;
    return this.#service(question, labels[0]!.slice(1), last === "_tcp" ? "" : last.slice(1), zone);
  }

  #node(owner: Name, name: string): Records {
    const node = this.#nodes.get(name);
    if (node !== undefined) return addressRecords(owner, [node]);
    return this.#nodes.keys().some((other) => other.endsWith(`.${name}`)) ? [] : undefined;
  }

  #service({ name, type }: Question, service: string, tag: string, zone: string): Records {
    const tagged = this.listing.services.get(service)
      ?.filter(({ tags }) => tag === "" || tags.some((one) => one.toLowerCase() === tag)) ?? [];
    const entries = this.#shuffled(healthy(tagged));
    if (entries.length === 0) return undefined;
    if (type !== TYPE.SRV) return addressRecords(name, entries.map(({ node }) => node));
    return entries.map(({ node, port }) => ({ name, type: "SRV", port, ...this.#pointTo(node, zone) }));
  }

  /** The target of an SRV or NS record, and its address. A target must not be an alias, so a host's own name is used. */
  #pointTo(node: ListedNode, zone: string): { target: Name; additional: DnsRecord[] } {
    const ownName = isIP(node.host) === 0 ? hostName(node) : undefined;
    if (ownName !== undefined) return { target: ownName, additional: [] };
    const name = node.name.toLowerCase();
    const target = nameOf(`${this.#nodes.get(name) === node ? name : node.id}.node.${zone}`)!;
    return { target, additional: addressRecords(target, [node]) };
  }

  #soa(name: Name, zone: string): DnsRecord {
    return { name, type: "SOA", server: [zone], mailbox: ["hostmaster", zone], serial: this.serial };
  }

  #shuffled(entries: Entry[]): Entry[] {
    for (let index = entries.length - 1; index > 0; index--) {
      const other = Math.floor(this.random() * (index + 1));
      [entries[index], entries[other]] = [entries[other]!, entries[index]!];
    }
    return entries;
  }
}

/** The passing entries. If there is none, those with a warning: a slow service is better than a name that does not exist. */
function healthy(entries: readonly Entry[]): Entry[] {
  const passing = entries.filter((entry) => statusOf(entry) === "passing");
  return passing.length > 0 ? passing : entries.filter((entry) => statusOf(entry) === "warning");
}

/** Each address once. If all hosts are names, an alias of the first one. */
function addressRecords(name: Name, nodes: readonly ListedNode[]): DnsRecord[] {
  const addresses = [...new Set(nodes.map(({ host }) => host))].filter((host) => isIP(host) !== 0);
  if (addresses.length > 0) {
    return addresses.map((address) => ({ name, type: isIP(address) === 4 ? "A" : "AAAA", address }));
  }
  const target = hostName(nodes[0]!);
  return target === undefined ? [] : [{ name, type: "CNAME", target }];
}

function hostName({ host }: ListedNode): Name | undefined {
  return nameOf(host.replace(/\.$/, ""));
}
