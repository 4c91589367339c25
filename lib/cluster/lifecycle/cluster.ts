import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  type CatalogInstance,
  type IssuedToken,
  type NetworkCondition,
  olderNodesText,
  type TokenRequest,
} from "../../service/agent_api/mod.ts";
import { CellError, logFailure, type Notifier, notStartedError, toCellError } from "../../base/mod.ts";
import { seekKeyOf } from "../gossip/lan_discovery/mod.ts";
import { nodeIdOfHost, type NodeSettings, parseHostPort } from "../../host/home/mod.ts";
import {
  createTrust,
  fingerprintOf,
  type JoinToken,
  type KeyPair,
  type NodeIdentity,
  parseToken,
  type RootStore,
  shortId,
  type StoredIdentity,
} from "../../net/identity/mod.ts";
import { ChangeNotifier } from "../service_discovery/mod.ts";
import { ClusterFile, IdentityStore, KnownMembers } from "../persistence/mod.ts";
import { RetryTimer } from "./retry_timer.ts";
import {
  askToJoin,
  isNumbered,
  type JoinAttempt,
  type JoinDialer,
  joinDialerOf,
  type Joined,
  Tokens,
} from "../joining/mod.ts";
import { type LocalNode, type PeerAnswers, PeerHandlers } from "../peer_api/mod.ts";
import { Network, networkCondition, type NetworkFacts, networkFindings } from "../network/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { ClusterOverview } from "./cluster_overview.ts";
import { SerialQueue } from "./serial_queue.ts";

const CLUSTER_FILE = "cluster.json";
const MEMBERS_FILE = "members.json";

/** The settings and dependencies of `Cluster`. */
export interface ClusterOptions {
  /** The folder of the keys: `$CELL_HOME/keys`. */
  readonly keys: string;
  readonly settings: NodeSettings;
  /** The version of this binary. */
  readonly version: string;
  readonly node: LocalNode;
  /** Publishes whether the network is on, so that local processes need not ask the agent. */
  readonly tell: (isOnline: boolean) => void;
  readonly log: (line: string) => void;
}

/**
 * This node's cluster membership: its identity, and its network while that is on. Operations that turn the network on
 * or off run one at a time, and none starts once the agent is shutting down.
 */
export class Cluster {
  readonly tokens: Tokens;
  readonly overview: ClusterOverview;
  /** Runs before this node admits another node or joins a cluster. See `AdmissionContext.beforeJoin`. */
  beforeJoin: (() => Promise<Disposable>) | undefined;
  /** Runs before this node leaves its cluster, or follows its removal. The result is disposed of when the node is out. */
  beforeDeparture: (() => AsyncDisposable | undefined) | undefined;
  /** Notified whenever something changes that callers follow: members, instances, the network. */
  readonly #changes = new ChangeNotifier();
  readonly #file: ClusterFile;
  readonly #joinDialer: JoinDialer;
  readonly #identity: IdentityStore;
  readonly #handlers = new PeerHandlers();
  readonly #queue = new SerialQueue();
  /** Retries turning the network on after a failure. */
  readonly #retryTimer = new RetryTimer(() => void this.begin());
  #network: Network | undefined;
  /** Whether `begin` has tried to restore the saved state. */
  #hasBegun = false;
  #failure: string | undefined;

  constructor(private readonly options: ClusterOptions) {
    const { keys, log, settings } = options;
    this.#file = new ClusterFile(join(keys, CLUSTER_FILE), log);
    this.#identity = new IdentityStore(keys, settings.id, log);
    this.#joinDialer = joinDialerOf(settings.network);
    this.tokens = new Tokens(this.#file, seekKeyOf);
    this.overview = new ClusterOverview({
      ...options,
      changes: this.#changes,
      who: () => this.#identity.standing(),
      network: () => this.#network,
      condition: () => this.condition,
    });
  }

  get #membersFile(): string {
    return join(this.options.keys, MEMBERS_FILE);
  }

  /** This node's name: from its certificate while the network is on, otherwise from node.toml. */
  get name(): string {
    return this.#network?.identity.name ?? this.options.settings.id;
  }

  /** Whether the network is on, and if not why. */
  get condition(): NetworkCondition {
    return networkCondition(this.#networkFacts());
  }

  /** Whether the cluster has no other member, reachable or not. Undefined while the network should be on, and is not. */
  get isAlone(): boolean | undefined {
    if (this.#network !== undefined) return this.#network.isAlone;
    const { memory } = this.#networkFacts();
    return memory?.network === false ? memory.departure === "" : undefined;
  }

  /** The network's problems while it is on. */
  findings(): KnownFinding[] {
    return networkFindings(this.#networkFacts());
  }

  #networkFacts(): NetworkFacts {
    const knownAs = this.#network?.identity.name;
    return {
      knownAs,
      name: knownAs !== undefined && this.#isCalled(knownAs) ? knownAs : this.options.settings.id,
      skew: this.#network?.skew,
      copy: this.#network?.copy,
      trouble: this.#network?.authorities.trouble,
      olderNodes: olderNodesText(this.#network?.remoteNodes.members() ?? []),
      failure: this.#failure,
      // Reading `cluster.json` can throw, so use it only after `begin` has succeeded.
      memory: this.#hasBegun && this.#failure === undefined ? this.#file.memory : undefined,
    };
  }

  /** Notified whenever members, instances or the network change. */
  get changed(): Notifier {
    return this.#changes.any;
  }

  /** Registers the handlers of methods between agents, before `begin`. Throws if a method has one already. */
  answer(answers: PeerAnswers): void {
    this.#handlers.answer(answers);
  }

  /** The identity of this node. Makes its keys at the first need. */
  identity(): Promise<StoredIdentity> {
    return this.#identity.get();
  }

  /** The network while it is on. */
  get network(): Network | undefined {
    return this.#network;
  }

  /**
   * The network. Throws FAILED_PRECONDITION, beginning with `what`, while it is off, and UNAVAILABLE while the agent starts
   * or ends.
   */
  networkFor(what: string): Network {
    if (this.#network !== undefined) return this.#network;
    this.assertRunning(what);
    const why = this.condition.problem ??
      "the network of this node is off. Turn it on with cell token create, or join others with cell join TOKEN.";
    throw notStartedError("FAILED_PRECONDITION", `${what}: ${why}`);
  }

  /** See `ClusterApi.lookup`. Throws UNAVAILABLE while the agent starts or ends: it cannot ask the other nodes then. */
  async lookup(service: string): Promise<CatalogInstance[]> {
    const network = this.#network;
    const found = await network?.lookup.find(service) ?? [];
    const isUnasked = network === undefined || this.#queue.closing.aborted;
    if (found.length === 0 && isUnasked) this.assertRunning(`looking for ${service.slice(0, 64)}`);
    return this.overview.withEstimates(found);
  }

  /** Throws a retryable UNAVAILABLE while the agent starts, restarts or ends: it sees no other node then. */
  assertRunning(what: string): void {
    if (this.#queue.closing.aborted) {
      throw notStartedError("UNAVAILABLE", `${what}: ${toCellError(this.#queue.closing.reason).message}`);
    }
    if (!this.#hasBegun) throw notStartedError("UNAVAILABLE", `${what}: the node agent is starting`);
  }

  /** Returns the stored list of the cluster's root keys. Works while the network is off, too. */
  rootStore(): Promise<RootStore> {
    return this.#identity.rootStore();
  }

  /**
   * Turns the network on if it was on in the last run. A failure is logged once and retried, and does not stop the
   * agent.
   */
  async begin(): Promise<void> {
    try {
      await this.#queue.run(() => this.#resume());
      this.#failure = undefined;
      this.#retryTimer.stop();
    } catch (error) {
      if (this.#queue.closing.aborted) return;
      const { message } = toCellError(error);
      if (message !== this.#failure) this.options.log(`error: turning the network on: ${message}`);
      this.#failure = message;
      this.#tellOrLog(false);
      this.#retryTimer.later();
    } finally {
      this.#hasBegun = true;
    }
  }

  /**
   * Turns the network off for the agent's shutdown, with a goodbye to the other nodes. It comes on again at the next
   * start.
   */
  end(): Promise<void> {
    this.#retryTimer.stop();
    return this.#queue.end(notStartedError("UNAVAILABLE", "the agent is going down"), () => this.#turnOff("goodbye"));
  }

  /**
   * Turns the network off without a goodbye, because a new binary is about to replace this process. `resume` undoes it.
   */
  pause(): Promise<void> {
    this.#retryTimer.stop();
    const why = "the agent is being replaced by its new binary; try again in a moment";
    return this.#queue.close(notStartedError("UNAVAILABLE", why), () => this.#turnOff("silently"));
  }

  /**
   * Turns the network back on after `pause`, if the binary was not replaced after all. It stays off if the agent is
   * shutting down.
   */
  async resume(): Promise<void> {
    this.#hasBegun = false;
    if (this.#queue.reopen()) await this.begin();
  }

  /** Resolves to the network when it is on; undefined when `signal` aborts before. */
  async whenOn(signal: AbortSignal): Promise<Network | undefined> {
    const { any } = this.#changes;
    while (!signal.aborted) {
      const seen = any.count;
      if (this.#network !== undefined) return this.#network;
      await any.after(seen, signal);
    }
    return undefined;
  }

  /** Creates a join token on this node. Throws FAILED_PRECONDITION on a member that is not an authority. */
  createToken(request: TokenRequest): Promise<IssuedToken> {
    return this.#queue.run(async () => {
      // Validate first, so that an invalid request does not turn the network on.
      this.tokens.assertCanCreate(request);
      await this.#foundIfOut();
      const { authority, node } = await this.#identity.standing();
      if (authority === undefined) {
        const why = this.condition.problem ?? "cell members shows the authorities with a +.";
        const what = `making a token: this node is not an authority of cluster ${shortId(node.clusterId)}`;
        throw new CellError("FAILED_PRECONDITION", `${what}; ${why}`);
      }
      const network = await this.#turnOn();
      await network.untilHasAddress();
      const maker = network.authorities.signedRoots.list.isEmpty ? undefined : node.nodeId;
      return this.tokens.create(request, { fingerprint: authority.fingerprint, node: maker, addresses: network.hints });
    });
  }

  /** See `ClusterApi.join`. */
  join(text: string | undefined, address: string | undefined): Promise<void> {
    return this.#queue.run(async () => {
      if (text === undefined) await this.#rejoin();
      else await this.#joinWith(text, address);
    });
  }

  leave(): Promise<void> {
    return this.#queue.run(async () => {
      // Persist the departure first, or a crash after the goodbye would make the node rejoin by itself.
      const { network, departure } = this.#file.memory;
      this.#file.update({ network: false, departure: network ? "left" : departure });
      await using _departing = network ? this.beforeDeparture?.() : undefined;
      this.#failure = undefined;
      this.#retryTimer.stop();
      await this.#turnOff("goodbye");
      this.options.tell(false);
    });
  }

  /**
   * Founds a new cluster if this node was removed from its old cluster, or has left it and has no authority key with
   * which to admit nodes to it.
   */
  async #foundIfOut(): Promise<void> {
    const { authority, node } = await this.#identity.standing();
    const { departure } = this.#file.memory;
    if (departure === "" || (departure === "left" && authority !== undefined)) return;
    await this.#identity.refound();
    const { clusterId } = (await this.#identity.get()).node;
    this.#file.settle(clusterId);
    this.options.log(`this node is out of cluster ${shortId(node.clusterId)}, and has founded ${shortId(clusterId)}`);
  }

  /** Restores the network state of the last run, and resolves an interrupted join. */
  async #resume(): Promise<void> {
    if (this.#file.isUnsettled) this.#file.settle((await this.#identity.get()).node.clusterId);
    if (this.#file.memory.network || await this.#hasLostFile()) await this.#turnOn();
    // Publish that the network is off, because processes wait until they know.
    else this.options.tell(false);
  }

  /**
   * Reports whether this node remembers other members but has lost the file with the cluster's keys, which it must then
   * get from them.
   */
  async #hasLostFile(): Promise<boolean> {
    if (this.#file.memory.cluster !== "" || !existsSync(this.#membersFile)) return false;
    const { node } = await this.#identity.get();
    const { log } = this.options;
    if (new KnownMembers(this.#membersFile, node.clusterId, log).contacts().length === 0) return false;
    log("warn: keys/cluster.json is gone: the members that this node remembers are asked for what was in it");
    return true;
  }

  async #rejoin(): Promise<void> {
    if (this.#file.memory.gossipKeys === "") {
      throw new CellError(
        "FAILED_PRECONDITION",
        "joining without a token: there is no cluster that this node has left. Use cell join TOKEN.",
      );
    }
    await this.#turnOn();
  }

  async #joinWith(text: string, address: string | undefined): Promise<void> {
    const token = parseToken(text);
    if (address !== undefined && parseHostPort(address) === undefined) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `joining at ${
          JSON.stringify(address.slice(0, 64))
        }: expected HOST:PORT, such as 192.0.2.7:9043 or [2001:db8::7]:9043`,
      );
    }
    await this.#assertFree(token.fingerprint);
    using _prepared = await this.beforeJoin?.();
    const kept = await this.#keptIdentity(token);
    const attempt = {
      token,
      address,
      name: kept?.name ?? this.options.settings.id,
      isChosen: this.#isChosen,
      signal: this.#queue.closing,
    };
    await this.#become(await this.#letIn(attempt, kept?.key));
    try {
      await this.#turnOn();
    } catch (error) {
      const { code, message } = toCellError(error);
      this.#failure = message;
      this.#retryTimer.later();
      const advice = "This node is a member now, and cell join (without a token) tries it again.";
      throw new CellError(code, `turning the network on after joining: ${message}. ${advice}`, { cause: error });
    }
  }

  /**
   * Returns the identity that this node had when it left the token's cluster, so that rejoining does not leave a stale
   * member behind. Undefined if the node was removed, has been renamed, or was never a member.
   */
  async #keptIdentity({ fingerprint, node: maker }: JoinToken): Promise<NodeIdentity | undefined> {
    const { node, authority } = await this.#identity.get();
    const isSame = Buffer.compare(fingerprintOf(node.trust.caCertificate.publicKey), fingerprint) === 0;
    const isKept = isSame && (authority === undefined || maker !== undefined) && this.#isCalled(node.name) &&
      this.#file.memory.departure === "left";
    return isKept ? node : undefined;
  }

  /** Whether the user chose the name in node.toml, so that it differs from the host name. */
  get #isChosen(): boolean {
    return this.options.settings.id !== nodeIdOfHost();
  }

  /** Reports whether `name` matches the name in node.toml. A default name may have a number appended. */
  #isCalled(name: string): boolean {
    const { id } = this.options.settings;
    return name === id || (!this.#isChosen && isNumbered(name, id));
  }

  async #letIn(attempt: JoinAttempt, key: KeyPair | undefined): Promise<Joined> {
    if (key === undefined) return await askToJoin(attempt, this.#joinDialer);
    try {
      return await askToJoin({ ...attempt, key }, this.#joinDialer);
    } catch (error) {
      // The node may have been removed without knowing it, which revokes its old key. Retry with a new key.
      if (toCellError(error).code !== "PERMISSION_DENIED") throw error;
      return await askToJoin(attempt, this.#joinDialer);
    }
  }

  /** Adopts the identity from a successful join. On failure, the node keeps its previous identity. */
  async #become({ identity, contacts, gossipKeys }: Joined): Promise<void> {
    const wasOn = this.#network !== undefined;
    const before = (await this.#identity.get()).node.clusterId;
    const { clusterId: cluster } = createTrust(identity.authorityPem);
    this.#file.prepare({ cluster, network: true, contacts, gossipKeys: Buffer.from(gossipKeys).toString("base64") });
    await this.#turnOff("goodbye");
    try {
      this.#identity.join(identity);
    } catch (error) {
      this.#file.settle(before);
      if (wasOn) await this.#turnOn();
      throw error;
    }
    this.#file.settle(cluster);
  }

  /** Throws FAILED_PRECONDITION when this node is a member of a cluster with others already. */
  async #assertFree(fingerprint: Uint8Array): Promise<void> {
    const { node } = await this.#identity.get();
    const isSame = Buffer.compare(fingerprintOf(node.trust.caCertificate.publicKey), fingerprint) === 0;
    const others = this.#network?.remoteNodes.members().filter(({ state }) => state !== "left") ?? [];
    if (this.#network === undefined || (!isSame && others.length === 0)) return;
    throw new CellError(
      "FAILED_PRECONDITION",
      isSame
        ? `joining cluster ${shortId(node.clusterId)}: this node is a member of it already. See cell members.`
        : `joining another cluster: this node is a member of cluster ${
          shortId(node.clusterId)
        }, with ${others.length} ` +
          `${others.length === 1 ? "other" : "others"}. Leave that first: cell leave.`,
    );
  }

  async #turnOn(): Promise<Network> {
    if (this.#network !== undefined) return this.#network;
    const { log } = this.options;
    // A node whose network was never on is unknown to others, so it can take the name that node.toml has now.
    const isNew = this.#file.memory.nodePort === 0;
    const stored = await (isNew ? this.#identity.rename() : this.#identity.certified());
    this.#file.settle(stored.node.clusterId);
    const network = await Network.start({
      ...this.options,
      stored,
      rootStore: await this.#identity.rootStore(),
      adopt: (identity) => this.#identity.adopt(identity),
      file: this.#file,
      membersFile: this.#membersFile,
      coordinateFile: join(this.options.keys, "coordinate.json"),
      tokens: this.tokens,
      changes: this.#changes,
      handlers: this.#handlers,
      beforeJoin: async () => await this.beforeJoin?.(),
      onRemoved: (network) => void this.#onRemoved(network),
      onOutlived: (network) => void this.#onOutlived(network),
    });
    try {
      const { network: wasOn, departure } = this.#file.memory;
      if (!wasOn || departure !== "") this.#file.update({ network: true, departure: "" });
      this.options.tell(true);
    } catch (error) {
      await network.stop("silently");
      throw error;
    }
    this.#network = network;
    this.#failure = undefined;
    this.#retryTimer.stop();
    this.#changes.notify();
    const { warning } = this.condition;
    if (warning !== null) log(`warn: ${warning}`);
    return network;
  }

  /** Turns the network off because this node was removed from its cluster. Local services keep running. */
  async #onRemoved(network: Network): Promise<void> {
    try {
      await this.#queue.run(async () => {
        // This node may have joined another cluster while this operation waited in the queue.
        if (this.#network !== network) return;
        await using _departing = this.beforeDeparture?.();
        await this.#turnOff("silently");
        this.#tellOrLog(false);
        this.#file.update({ network: false, departure: "removed", gossipKeys: "", contacts: [] });
        this.options.log(`warn: ${this.condition.problem}`);
      });
    } catch (error) {
      if (!this.#queue.closing.aborted) this.options.log(`error: ${toCellError(error).message}`);
    }
  }

  /** Restarts the network because its certificates have expired and this node can issue new ones itself. */
  async #onOutlived(network: Network): Promise<void> {
    await this.#queue.run(async () => {
      if (this.#network === network) await this.#turnOff("silently");
    }).catch(() => {});
    await this.begin();
  }

  async #turnOff(how: "goodbye" | "silently"): Promise<void> {
    const network = this.#network;
    this.#network = undefined;
    await network?.stop(how);
    this.#changes.notify();
  }

  #tellOrLog(isOnline: boolean): void {
    logFailure(
      this.options.log,
      "error: telling this node's processes of its network",
      () => this.options.tell(isOnline),
    );
  }
}

/** Whether the node with the folder `keys` has ever turned its network on. */
export function hasHadNetwork(keys: string): boolean {
  return [CLUSTER_FILE, MEMBERS_FILE].some((name) => existsSync(join(keys, name)));
}
