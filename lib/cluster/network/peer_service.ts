import { type Link, tunnelLink } from "../../net/mod.ts";
import { CellError, ConnectionQuota } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { pipeToTcp } from "../../net/tls/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import {
  agentPeer,
  type ArtifactHost,
  callerHost,
  type EventListener,
  type LocalNode,
  type PeerApi,
  type RootsMessage,
} from "../peer_api/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { type PeerPool, relayToSandbox, sandboxSocketOf } from "../connections/mod.ts";
import type { AdvertisementTable } from "../service_discovery/mod.ts";

/** Connections that are carried to instances of this node at once, and how many of them from one node. */
export const RELAYS_MAX = 256;
export const NODE_RELAYS_MAX = 128;
/** Connections of commands at other nodes at once, and how many of them at one node. */
export const AGENT_TUNNELS_MAX = 64;
export const NODE_TUNNELS_MAX = 16;
/** Reverse tunnels of nodes behind routers at once, and how many of one node: a new one arrives before the old one has ended. */
const REVERSE_TUNNELS_MAX = 512;
const NODE_REVERSE_TUNNELS_MAX = 4;

/** What other agents and callers of relays are answered from. */
export interface PeerServiceOptions {
  readonly node: LocalNode;
  readonly advertisements: AdvertisementTable;
  /** Where instances of this node listen, as seen from here. */
  readonly instanceHost: string;
  readonly peers: Pick<PeerPool, "takeReverseTunnel" | "overReverseTunnel">;
  readonly authorities: Pick<AuthorityManager, "sync" | "rootStore" | "processes">;
  /** The port of this agent. */
  nodePort(): number;
  /** Whether a node that connects from this host is behind a router. */
  isBehindRouter(node: string, host: string): Promise<boolean>;
  exchange(request: Uint8Array, caller: string): Uint8Array;
  speciesSchema(species: string): Promise<string | undefined>;
  coordinates(): Uint8Array[];
  renew(request: Uint8Array, node: string): Promise<string>;
  /** Whether this node lets the agent of another node manage it. */
  isManager(node: string): boolean;
  /** As its certificate says; undefined of a node that is not known. */
  nameOf(node: string): string | undefined;
  /** Of this node's cluster: of whom its agent's connections are. */
  readonly cluster: string;
}

/**
 * Answers the agents of other nodes. Every method but `relay` and `pass` is for agents alone: an instance has a certificate of the
 * cluster too, and runs code that the agent does not vouch for.
 */
export class PeerService implements PeerApi {
  readonly #relays = new ConnectionQuota({ max: RELAYS_MAX, nodeMax: NODE_RELAYS_MAX });
  readonly #tunnels = new ConnectionQuota({ max: AGENT_TUNNELS_MAX, nodeMax: NODE_TUNNELS_MAX });
  readonly #reverseTunnels = new ConnectionQuota({ max: REVERSE_TUNNELS_MAX, nodeMax: NODE_REVERSE_TUNNELS_MAX });

  constructor(private readonly options: PeerServiceOptions) {}

  exchange(request: Uint8Array): Promise<Uint8Array> {
    return Promise.resolve(this.options.exchange(request, assertAgent("exchange")));
  }

  records(request: Uint8Array): Promise<Uint8Array> {
    assertAgent("records");
    const { fleet } = this.options.node;
    if (fleet === undefined) throw new CellError("UNIMPLEMENTED", "comparing records: this node keeps no services");
    return Promise.resolve(fleet.answer(request));
  }

  probe(): Promise<boolean> {
    assertAgent("probe");
    return Promise.resolve(true);
  }

  has(service: string): Promise<boolean> {
    assertAgent("has");
    return Promise.resolve(this.options.node.has(service));
  }

  wake(service: string): Promise<boolean> {
    assertAgent("wake");
    return this.options.node.wake(service);
  }

  async speciesSchema(species: string): Promise<string> {
    assertAgent("speciesSchema");
    return await this.options.speciesSchema(species) ?? "";
  }

  coordinates(): Promise<Uint8Array[]> {
    assertAgent("coordinates");
    return Promise.resolve(this.options.coordinates());
  }

  renew(request: Uint8Array): Promise<string> {
    return this.options.renew(request, assertAgent("renew"));
  }

  async holdLoad(service: string, sha256: string, settings: string): Promise<void> {
    const node = assertAgent("holdLoad");
    if (!this.options.isManager(node)) throw refusal(node, this.options.nameOf(node));
    await this.#artifacts().hold({ service, package: sha256, settings: settings || undefined }, node);
  }

  async *keptPackage(sha256: string): AsyncGenerator<Uint8Array, void, void> {
    assertAgent("keptPackage");
    yield* this.#artifacts().servePackage(sha256);
  }

  sealedFile(id: string): Promise<Uint8Array> {
    return Promise.resolve(this.#artifacts().serveFile(id, assertAgent("sealedFile")));
  }

  async *lend(item: string): AsyncGenerator<Uint8Array, void, void> {
    assertAgent("lend");
    const { node } = this.options;
    if (node.serveItem === undefined) throw new CellError("UNIMPLEMENTED", "this node has no registry");
    yield* node.serveItem(item);
  }

  #artifacts(): ArtifactHost {
    const { artifacts } = this.options.node;
    if (artifacts === undefined) throw new CellError("UNIMPLEMENTED", "this node keeps no services for the cluster");
    return artifacts;
  }

  askEvents(question: string, argument: Uint8Array): Promise<Uint8Array> {
    const node = assertAgent("askEvents");
    const assertManager = (): void => {
      if (!this.options.isManager(node)) throw refusal(node, this.options.nameOf(node));
    };
    return this.#events().answerAgent({ node, assertManager }, question, argument);
  }

  eventLine(requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const node = assertAgent("eventLine");
    return this.#events().acceptChannel(node, requests);
  }

  #events(): EventListener {
    const { events } = this.options.node;
    if (events === undefined) throw new CellError("UNIMPLEMENTED", "this node has no events");
    return events;
  }

  roots(message: RootsMessage): Promise<RootsMessage> {
    assertAgent("roots");
    return Promise.resolve(this.options.authorities.sync.answer(message));
  }

  holderKey(): Promise<Uint8Array> {
    const node = assertAgent("holderKey");
    if (!this.options.isManager(node)) throw refusal(node, this.options.nameOf(node));
    return Promise.resolve(this.options.authorities.rootStore.makeKey());
  }

  outdated(): Promise<string[]> {
    assertAgent("outdated");
    return Promise.resolve(this.options.authorities.processes.outdated());
  }

  async *relay(instance: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const port = instance === NUCLEUS ? this.options.nodePort() : this.options.advertisements.of(instance)?.tlsPort;
    const socket = port === 0 ? sandboxSocketOf(instance) : undefined;
    if (!port && socket === undefined) {
      throw new CellError("NOT_FOUND", `relaying to ${instance.slice(0, 128)}: it does not listen on this node`, {
        data: { started: false },
      });
    }
    using _slot = this.#relays.take(currentCall()!.caller.node ?? "", `relaying to ${instance}`);
    yield* port ? pipeToTcp(bytes, { host: this.options.instanceHost, port }) : relayToSandbox(bytes, socket!);
  }

  async *pass(
    node: string,
    instance: string,
    bytes: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, void> {
    const what = `relaying to ${instance} of node ${node.slice(0, 8)}`;
    const agent = this.options.peers.overReverseTunnel(node);
    if (agent === undefined) {
      throw new CellError("UNAVAILABLE", `${what}: that node has no connection to this one`, {
        data: { started: false },
      });
    }
    using _slot = this.#relays.take(currentCall()!.caller.node ?? "", what);
    yield* agent.relay(instance, bytes);
  }

  isBehindRouter(): Promise<boolean> {
    return this.options.isBehindRouter(assertAgent("isBehindRouter"), callerHost());
  }

  async *tether(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const node = assertAgent("tether");
    using _slot = this.#reverseTunnels.take(node, "keeping a connection to this agent");
    yield* this.#carry(node, bytes, (link) => this.options.peers.takeReverseTunnel(node, link));
  }

  async *agent(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const node = assertAgent("agent");
    const name = this.options.nameOf(node);
    if (!this.options.isManager(node)) throw refusal(node, name);
    using _slot = this.#tunnels.take(node, "reaching this agent");
    yield* this.#carry(node, bytes, (link) => this.options.node.acceptAgent(link));
  }

  /** Makes a link of the two streams of a call from the agent of `node`, and gives it to `use`. */
  async *#carry(
    node: string,
    bytes: AsyncIterable<Uint8Array>,
    use: (link: Link) => void,
  ): AsyncGenerator<Uint8Array, void, void> {
    const peer = agentPeer(this.options.cluster, node, this.options.nameOf(node));
    const outgoing = Promise.withResolvers<AsyncIterable<Uint8Array>>();
    const { link } = tunnelLink(async function* (sent) {
      outgoing.resolve(sent);
      yield* bytes;
    }, peer);
    try {
      use(link);
      yield* await outgoing.promise;
    } finally {
      link.destroy();
    }
  }
}

function refusal(node: string, name: string | undefined): CellError {
  const id = shortId(node);
  const who = name === undefined ? id : `${name} (${id})`;
  return new CellError(
    "PERMISSION_DENIED",
    `looking into this node and managing it from node ${who}: it is not among the managers in the [network] of this ` +
      "node's node.toml. If that is wrong, add its name there, then cell restart nucleus.",
  );
}

/** The id of the calling node. Throws PERMISSION_DENIED unless its agent calls. */
function assertAgent(method: string): string {
  const { service, node } = currentCall()!.caller;
  if (service === NUCLEUS && node !== undefined) return node;
  throw new CellError(
    "PERMISSION_DENIED",
    `calling ${method} of a node's agent: only agents may, ${service ?? "a command"} is none`,
    {
      data: { started: false },
    },
  );
}
