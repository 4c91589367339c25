import {
  type Advertisement,
  type AgentMethods,
  type CatalogInstance,
  type ClusterStatus,
  type CredentialsRequest,
  type IssuedCredentials,
  type Member,
  type OpenService,
  PROCESS_SCHEMA,
} from "../agent_api/mod.ts";
import { notStartedError, SECOND } from "../../base/mod.ts";
import { home, isListening, NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { dialUnix, type Link } from "../../net/mod.ts";
import { createClient, DEFAULT_LIMITS, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { ownService } from "../process/mod.ts";
import { SharedConnection } from "./shared_connection.ts";

/** The timeout for the agent's answers. */
export const ANSWER_MS_MAX = 2 * SECOND;
/** The timeout of a lookup. Asking the other nodes takes at most 500 ms, but waking a service takes until it runs. */
export const LOOKUP_MS_MAX = 60 * SECOND;
/** Well below the limit of calls, because a closed stream still counts until the agent has ended it. */
const STREAMS_PER_CONNECTION_MAX = DEFAULT_LIMITS.connectionCallsMax / 2;

/** The identity and location of this node. */
export interface OwnNode {
  readonly id: string;
  readonly name: string;
  readonly region: string;
  readonly zone: string;
}

/** Whether an agent runs here, and whether its network is on. A starting agent has not published that yet. */
export type AgentState = "absent" | "starting" | "offline" | "online";

/** A stream of items from the agent. It can be iterated only once. */
export interface AgentStream<T> extends AsyncIterable<T> {
  /** Ends the stream. A pending read may fail. */
  close(): void;
}

/** The agent's methods that give an answer and no stream. */
type Questions = Pick<AgentMethods, "discover" | "lookup" | "members" | "services" | "speciesSchema">;

/**
 * A process's interface to its node's agent for networking. Every method but `state` throws UNAVAILABLE if no agent
 * runs.
 */
export interface NodeAgent extends Questions {
  /** Reads the agent's state from its lock file, which takes microseconds and makes no call. */
  state(): AgentState;
  /** Returns this node's identity and location. */
  self(): Promise<OwnNode>;
  /** Streams the result of `discover`: at once, and after each change. */
  watch(service: string): AgentStream<CatalogInstance[]>;
  /** Streams the process's credentials: at once, before they expire, and after a node was removed. */
  credentials(request: CredentialsRequest): AgentStream<IssuedCredentials>;
  /** Lists the instance in the catalog until the stream is closed. */
  advertise(advertisement: Advertisement): AgentStream<boolean>;
}

/** A connection for streams, and how many are open on it. */
interface StreamCarrier {
  readonly connection: SharedConnection;
  streams: number;
}

/** The client of this home's agent. Pending calls keep the process alive; streams never do. */
export class LocalAgent implements NodeAgent {
  readonly #calls = new SharedConnection(connect);
  readonly #carriers: StreamCarrier[] = [];
  #self: { readonly client: RpcClient; readonly node: Promise<OwnNode> } | undefined;

  state(): AgentState {
    const agent = agentHere();
    if (agent === undefined) return "absent";
    if (agent.isOnline === undefined) return "starting";
    return agent.isOnline ? "online" : "offline";
  }

  async self(): Promise<OwnNode> {
    const client = await this.#calls.client();
    if (this.#self?.client !== client) {
      const node = whoIsSelf(client);
      this.#self = { client, node };
      node.catch(() => this.#self = undefined);
    }
    return await this.#self!.node;
  }

  lookup(service: string): Promise<CatalogInstance[]> {
    return this.#ask("lookup", [service], LOOKUP_MS_MAX);
  }

  discover(service?: string): Promise<CatalogInstance[]> {
    return this.#ask("discover", service === undefined ? [] : [service]);
  }

  services(): Promise<string[]> {
    return this.#ask("services", []);
  }

  members(): Promise<Member[]> {
    return this.#ask("members", []);
  }

  speciesSchema(species: string): Promise<string> {
    return this.#ask("speciesSchema", [species], LOOKUP_MS_MAX);
  }

  resolveOpen(name: string, isUrgent: boolean): Promise<OpenService> {
    return this.#ask("resolveOpen", [name, isUrgent], LOOKUP_MS_MAX);
  }

  dropHost(name: string, sha256: string, key: string, address: string): Promise<void> {
    return this.#ask("dropHost", [name, sha256, key, address]);
  }

  watch(service: string): AgentStream<CatalogInstance[]> {
    return this.stream("watch", [service]);
  }

  credentials(request: CredentialsRequest): AgentStream<IssuedCredentials> {
    return this.stream("credentialsWithRoots", [request]);
  }

  advertise(advertisement: Advertisement): AgentStream<boolean> {
    return this.stream("advertise", [advertisement]);
  }

  /** Any stream of the agent. */
  stream<T>(method: string, args: readonly unknown[]): AgentStream<T> {
    const closing = new AbortController();
    return {
      [Symbol.asyncIterator]: () => this.#read<T>(method, args, closing.signal),
      close: () => closing.abort(),
    };
  }

  async #ask<T>(
    method: keyof Questions | "resolveOpen" | "dropHost",
    args: unknown[],
    timeoutMs = ANSWER_MS_MAX,
  ): Promise<T> {
    const client = await this.#calls.client();
    // Several RPC handlers may share this request, so it must not inherit the deadline or cancellation of any of them.
    return await outsideCalls(() => client.call(method, args, { timeoutMs })) as T;
  }

  async *#read<T>(method: string, args: readonly unknown[], signal: AbortSignal): AsyncGenerator<T> {
    const carrier = this.#carrierWithRoom();
    carrier.streams++;
    try {
      const client = await carrier.connection.client();
      yield* client.stream(method, args, { signal }) as AsyncGenerator<T>;
    } finally {
      carrier.streams--;
    }
  }

  #carrierWithRoom(): StreamCarrier {
    const found = this.#carriers.find(({ streams }) => streams < STREAMS_PER_CONNECTION_MAX);
    if (found !== undefined) return found;
    const carrier = { connection: new SharedConnection(() => connect(lettingGo)), streams: 0 };
    this.#carriers.push(carrier);
    return carrier;
  }
}

async function whoIsSelf(client: RpcClient): Promise<OwnNode> {
  const answer = await outsideCalls(() => client.call("cluster", [], { timeoutMs: ANSWER_MS_MAX }));
  const { nodeId: id, node: name, region, zone } = answer as ClusterStatus;
  return { id, name, region, zone };
}

async function connect(prepare: (link: Link) => Link = (link) => link): Promise<RpcClient> {
  const agent = agentHere();
  if (agent === undefined) {
    throw notStartedError("UNAVAILABLE", "the node agent does not run here: start it with cell up");
  }
  const link = await dialUnix(agent.socket);
  const callerService = ownService();
  return createClient(prepare(link), {
    schema: PROCESS_SCHEMA,
    service: NUCLEUS,
    ...(callerService === undefined ? {} : { callerService }),
  });
}

/** A link that never keeps the process alive, whatever it carries. */
function lettingGo(link: Link): Link {
  link.unref();
  link.ref = () => {};
  return link;
}

function agentHere(): { socket: string; isOnline: boolean | undefined } | undefined {
  const owner = ownerOf({ service: NUCLEUS, number: undefined });
  return owner !== undefined && isListening(owner) ? owner : undefined;
}

let current: { readonly home: string; readonly agent: LocalAgent } | undefined;

/** The agent of this process's home: one object, so that what is learned from it is shared. */
export function localAgent(): LocalAgent {
  const path = home();
  if (current?.home !== path) current = { home: path, agent: new LocalAgent() };
  return current.agent;
}
