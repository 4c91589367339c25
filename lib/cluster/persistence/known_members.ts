import type { Member } from "../../service/agent_api/mod.ts";
import { SECOND, setBounded, toCellError } from "../../base/mod.ts";
import { GOSSIP_PORT, parseHostPort, readJson, writeJson } from "../../host/home/mod.ts";
import { NODE_LIFETIME_MS } from "../../net/identity/mod.ts";
import type { AbsentMember, NodeRecord } from "../gossip/mod.ts";

const FORMAT = 1;
/** The delay before a write, so that several members' changes are written together. */
const WRITE_AFTER_MS = 1 * SECOND;
/** A long list waits `WRITE_AFTER_MS` for each so many members, because it changes more often and costs more. */
const MEMBERS_PER_DELAY = 10;
const WRITE_AFTER_MS_MAX = 10 * SECOND;
/** A remembered member counts as missing if gossip has not reported it this long after the network came on. */
const ARRIVAL_MS = 3 * SECOND;
/** The maximum number of members remembered. Beyond it, the oldest entry is evicted. */
const MEMBERS_MAX = 4096;

/** Where a node listens. */
type Whereabouts = Pick<NodeRecord, "addresses" | "gossipPort" | "nodePort">;

/** A member as the file has it. */
type Known = Pick<Member, "id" | "name" | "address" | "region" | "zone" | "version" | "isAuthority"> & {
  /** When the member went missing, in milliseconds since 1970; null while it is live. */
  readonly missingSince: number | null;
  /** The member's addresses and ports. Null for a node behind NAT. */
  readonly listensAt: Whereabouts | null;
};

/** A node that has said goodbye, and can come back while its certificate lasts. */
interface Departed extends Pick<Known, "id" | "name" | "listensAt"> {
  /** The node's HOST:NODEPORT. */
  readonly address: string;
  /** When the node left, in milliseconds since 1970. */
  readonly leftAt: number;
}

/** A node that has got a certificate from this node, and that gossip has not reported yet. */
interface Admitted extends Pick<Known, "id" | "name"> {
  /** In milliseconds since 1970. */
  readonly admittedAt: number;
}

/** A node with which this one exchanges bundles, and that gossip has not reported alive since. */
interface BundlePeer extends Pick<Known, "id" | "name"> {
  /** The time of the last export or import, in milliseconds since 1970. */
  readonly bundleAt: number;
}

/** The lists in the file. */
type Document = { members?: Known[]; departed?: Departed[]; admitted?: Admitted[]; bundlePeers?: BundlePeer[] };

/**
 * Persists the other cluster members across restarts. Gossip reports only the nodes that are running, so without this
 * list a node that is down while this agent, or the whole site, restarts would never be reported as missing.
 *
 * A member stops counting as missing when it leaves, is removed, or another node takes its name.
 */
export class KnownMembers {
  readonly #members: Map<string, Known>;
  readonly #departed: Map<string, Departed>;
  #admitted: Admitted[];
  readonly #bundlePeers: Map<string, BundlePeer>;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `cluster` is the id of the current cluster. Stored members of any other cluster are ignored. */
  constructor(
    private readonly path: string,
    private readonly cluster: string,
    private readonly log: (line: string) => void,
  ) {
    const { members = [], departed = [], admitted = [], bundlePeers = [] } = this.#read();
    this.#bundlePeers = new Map(bundlePeers.map((peer) => [peer.id, peer]));
    this.#admitted = admitted.filter(({ admittedAt }) => Date.now() - admittedAt < NODE_LIFETIME_MS);
    this.#members = new Map(members.map((member) => [member.id, member]));
    this.#departed = new Map(departed.map((member) => [member.id, member]));
  }

  /** Whether no other node belongs to the cluster, may come back to it, or is about to arrive. */
  get isEmpty(): boolean {
    return this.everybody().length === 0 && this.#admitted.length === 0;
  }

  /** Records at once that a node gets a certificate, so that it counts after a crash too. */
  admit(name: string, id: string): void {
    this.#admitted = [...this.#admitted, { id, name, admittedAt: Date.now() }].slice(-MEMBERS_MAX);
    this.#writeSoon();
    this.flush();
  }

  /** Records at once that a bundle has gone to a node, or has come from it. */
  noteBundle(id: string, name: string): void {
    // A late bundle must not bring back a node that has joined again under a new id.
    const hasSuccessor = this.#members.values().some((other) => other.name === name && other.missingSince === null);
    if (hasSuccessor && !this.everybody().some((other) => other.id === id)) return;
    setBounded(this.#bundlePeers, id, { id, name, bundleAt: Date.now() }, MEMBERS_MAX);
    this.#writeSoon();
    this.flush();
  }

  /** The nodes that only bundles reach. Like a node that has left, one counts for the lifetime of a certificate. */
  bundlePeers(): BundlePeer[] {
    return [...this.#bundlePeers.values()].filter(({ bundleAt }) => Date.now() - bundleAt < NODE_LIFETIME_MS);
  }

  /** Records a member's change, as reported by gossip. */
  see(
    { id, name, address, region, zone, version, isAuthority, state }: Member,
    { addresses, gossipPort, nodePort, isBehindRouter }:
      & Whereabouts
      & Pick<NodeRecord, "isBehindRouter">,
  ): void {
    const listensAt = isBehindRouter ? null : { addresses, gossipPort, nodePort };
    this.#admitted = this.#admitted.filter((other) => other.id !== id && other.name !== name);
    if (state === "alive") this.#forgetAbsent(name);
    if (state === "left") return this.#depart({ id, name, address, listensAt, leftAt: Date.now() });
    this.#departed.delete(id);
    const before = this.#members.get(id);
    const missingSince = state === "failed" ? before?.missingSince ?? Date.now() : null;
    const known: Known = { id, name, address, region, zone, version, isAuthority, missingSince, listensAt };
    if (before !== undefined && JSON.stringify(before) === JSON.stringify(known)) return;
    for (const other of this.#members.values()) {
      if (other.name === name && other.id !== id && missingSince === null) this.#members.delete(other.id);
    }
    this.#members.set(id, known);
    const [first] = this.#members.keys();
    if (this.#members.size > MEMBERS_MAX && first !== undefined) this.#members.delete(first);
    this.#writeSoon();
  }

  /**
   * Forgets a node, and writes that at once, because gossip reports a removal only once. Returns its HOST:NODEPORT,
   * unless another node has the same address.
   */
  forget(id: string): string | undefined {
    const { address } = this.#members.get(id) ?? this.#departed.get(id) ?? {};
    const wasAdmitted = this.#admitted.some((other) => other.id === id);
    this.#admitted = this.#admitted.filter((other) => other.id !== id);
    const hadBundles = this.#bundlePeers.delete(id);
    if (this.#members.delete(id) || this.#departed.delete(id) || wasAdmitted || hadBundles) this.#writeSoon();
    this.flush();
    const others = [...this.#members.values(), ...this.#departed.values()];
    return others.some((other) => other.address === address) ? undefined : address;
  }

  /** All nodes that may come back, also those that have said goodbye. */
  everybody(): Pick<Member, "id" | "name">[] {
    const linked = [...this.#members.values(), ...this.#recentlyDeparted()];
    return [...linked, ...this.bundlePeers().filter((peer) => linked.every(({ id }) => id !== peer.id))];
  }

  /**
   * Whether a member, or a node that has left recently, is behind NAT. This node could not tell such a node that its
   * own ports have changed.
   */
  get hasNodeBehindRouter(): boolean {
    return [...this.#members.values(), ...this.#recentlyDeparted()].some(({ listensAt }) => listensAt === null);
  }

  /**
   * Returns the remembered members that are not `present` in gossip. Empty until the network has been on for
   * `ARRIVAL_MS`.
   */
  missing(present: ReadonlySet<string>, onForMs: number): Member[] {
    if (onForMs < ARRIVAL_MS) return [];
    return [...this.#members.values()].filter(({ id }) => !present.has(id)).map((
      { id, name, address, region, zone, version, isAuthority, missingSince },
    ) => ({
      id,
      name,
      address,
      region,
      zone,
      version,
      isAuthority,
      state: "failed",
      sinceMs: missingSince === null ? onForMs : Math.max(0, Date.now() - missingSince),
      instances: 0,
      isSelf: false,
    }));
  }

  /**
   * Returns the nodes to dial: the remembered members that are not `present`. Omits nodes behind NAT, which cannot be
   * reached and dial the others themselves.
   */
  absent(present: ReadonlySet<string>): AbsentMember[] {
    const nodes = [
      ...this.#members.values().map(({ id, listensAt, missingSince }) => (
        { id, listensAt, since: missingSince ?? Date.now() }
      )),
      ...this.#recentlyDeparted().map(({ id, listensAt, leftAt }) => ({ id, listensAt, since: leftAt })),
    ];
    return nodes.flatMap(({ id, listensAt, since }) =>
      present.has(id) || !isWhereabouts(listensAt)
        ? []
        : [{ ...listensAt, id, absentMs: Math.max(0, Date.now() - since) }]
    );
  }

  /**
   * Returns HOST:GOSSIPPORT/NODEPORT for every remembered member. The gossip port is only assumed to be the default;
   * the node port is the recorded one.
   */
  contacts(): string[] {
    return [...this.#members.values()].flatMap(({ address }) => {
      const at = parseHostPort(address);
      if (at === undefined) return [];
      return [`${address.slice(0, address.lastIndexOf(":"))}:${GOSSIP_PORT}/${at.port}`];
    });
  }

  /** Writes pending changes to disk. */
  flush(): void {
    if (this.#timer === undefined) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    try {
      const nodes = {
        members: [...this.#members.values()],
        departed: this.#recentlyDeparted(),
        admitted: this.#admitted,
        ...this.#bundlePeers.size > 0 && { bundlePeers: this.bundlePeers() },
      };
      writeJson(this.path, { format: FORMAT, cluster: this.cluster, ...nodes }, { isIndented: true });
    } catch (error) {
      this.log(`warn: remembering the members of the cluster: ${toCellError(error).message}`);
    }
  }

  /** Forgets the absent nodes of a name, because a node of that name is alive: the same one, or one that replaces it. */
  #forgetAbsent(name: string): void {
    for (const nodes of [this.#bundlePeers, this.#departed]) {
      for (const other of nodes.values()) if (other.name === name && nodes.delete(other.id)) this.#writeSoon();
    }
  }

  #depart(node: Departed): void {
    this.#members.delete(node.id);
    setBounded(this.#departed, node.id, node, MEMBERS_MAX);
    this.#writeSoon();
  }

  #recentlyDeparted(): Departed[] {
    return [...this.#departed.values()].filter(({ leftAt }) => Date.now() - leftAt < NODE_LIFETIME_MS);
  }

  #writeSoon(): void {
    const delayMs = WRITE_AFTER_MS * Math.max(1, this.#members.size / MEMBERS_PER_DELAY);
    this.#timer ??= setTimeout(() => this.flush(), Math.min(delayMs, WRITE_AFTER_MS_MAX));
    this.#timer.unref();
  }

  #read(): Document {
    const onDamage = ({ message }: Error): void => this.log(`warn: reading ${this.path}: ${message}`);
    return readJson(this.path, (stored: Document & { format: unknown; cluster: unknown }) => {
      if (stored.format !== FORMAT || stored.cluster !== this.cluster) return {};
      const { members, departed = [], admitted = [], bundlePeers = [] } = stored;
      return {
        members: members!.filter(isKnown),
        departed: departed.filter((node) => hasTime(node, "leftAt")),
        admitted: admitted.filter((node) => hasTime(node, "admittedAt")),
        bundlePeers: bundlePeers.filter((node) => hasTime(node, "bundleAt")),
      };
    }, { onDamage }) ?? {};
  }
}

function isWhereabouts(value: unknown): value is Whereabouts {
  const { addresses, gossipPort, nodePort } = (value ?? {}) as Partial<Whereabouts>;
  return Array.isArray(addresses) && addresses.every((address) => typeof address === "string") &&
    Number.isInteger(gossipPort) && Number.isInteger(nodePort);
}

/** Whether a stored node has an id, a name, and the time `key`. */
function hasTime(value: unknown, key: "leftAt" | "admittedAt" | "bundleAt"): boolean {
  const { id, name, [key]: time } = (value ?? {}) as Record<string, unknown>;
  return typeof id === "string" && typeof name === "string" && typeof time === "number";
}

function isKnown(value: unknown): value is Known {
  const { id, name, address, region, zone, version, isAuthority, missingSince } = (value ?? {}) as Partial<Known>;
  return [id, name, address, region, zone, version].every((text) => typeof text === "string") &&
    typeof isAuthority === "boolean" && (missingSince === null || typeof missingSince === "number");
}
