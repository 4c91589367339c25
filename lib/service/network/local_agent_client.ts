import {
  type Advertisement,
  type AgentMethods,
  type CatalogInstance,
  type ClusterStatus,
  type CredentialsRequest,
  type IssuedCredentials,
  type Member,
  PROCESS_SCHEMA,
} from "../agent_api/mod.ts";
import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import { isListening, NUCLEUS, ownerOf } from "../../host/home/mod.ts";
import { dialUnix, type Link } from "../../net/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { ownService } from "../process/mod.ts";

/** The timeout for the agent's answers. */
export const ANSWER_MS_MAX = 2 * SECOND;
/** The timeout of a lookup. Asking the other nodes takes at most 500 ms, but waking a service takes until it runs. */
export const LOOKUP_MS_MAX = 60 * SECOND;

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

/** The client of this home's agent. Pending calls keep the process alive; streams never do. */
export class LocalAgent implements NodeAgent {
  #client: RpcClient | undefined;
  #self: { readonly client: RpcClient; readonly node: Promise<OwnNode> } | undefined;

  state(): AgentState {
    const agent = agentHere();
    if (agent === undefined) return "absent";
    if (agent.isOnline === undefined) return "starting";
    return agent.isOnline ? "online" : "offline";
  }

  async self(): Promise<OwnNode> {
    const client = await this.#connected();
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

  watch(service: string): AgentStream<CatalogInstance[]> {
    return new ConnectedStream("watch", [service]);
  }

  credentials(request: CredentialsRequest): AgentStream<IssuedCredentials> {
    return new ConnectedStream("credentialsWithRoots", [request], "credentials");
  }

  advertise(advertisement: Advertisement): AgentStream<boolean> {
    return new ConnectedStream("advertise", [advertisement]);
  }

  async #ask<T>(method: keyof Questions, args: unknown[], timeoutMs = ANSWER_MS_MAX): Promise<T> {
    const client = await this.#connected();
    // Several RPC handlers may share this request, so it must not inherit the deadline or cancellation of any of them.
    return await outsideCalls(() => client.call(method, args, { timeoutMs })) as T;
  }

  /** Returns the connection that all calls share. It does not keep the process alive while it is idle. */
  async #connected(): Promise<RpcClient> {
    if (this.#client === undefined || this.#client.draining) this.#client = await connect();
    return this.#client;
  }
}

async function whoIsSelf(client: RpcClient): Promise<OwnNode> {
  const answer = await outsideCalls(() => client.call("cluster", [], { timeoutMs: ANSWER_MS_MAX }));
  const { nodeId: id, node: name, region, zone } = answer as ClusterStatus;
  return { id, name, region, zone };
}

/** A stream on a connection of its own, which ends with it and does not keep the process alive. */
export class ConnectedStream<T> implements AgentStream<T> {
  #client: RpcClient | undefined;
  #isClosed = false;

  /** `older` names the method to call instead if the agent is too old to have `method`. */
  constructor(
    private readonly method: string,
    private readonly args: readonly unknown[],
    private readonly older?: string,
  ) {}

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    const client = this.#client = await connect(lettingGo);
    try {
      if (!this.#isClosed) yield* client.stream(this.method, this.args) as AsyncGenerator<T, void, void>;
    } catch (error) {
      if (this.older === undefined || toCellError(error).code !== "NOT_FOUND") throw error;
      yield* client.stream(this.older, this.args) as AsyncGenerator<T, void, void>;
    } finally {
      await client.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    void this.#client?.close();
  }
}

async function connect(prepare: (link: Link) => Link = (link) => link): Promise<RpcClient> {
  const agent = agentHere();
  if (agent === undefined) throw absent("the node agent does not run here: start it with cell up");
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

function absent(message: string): CellError {
  return new CellError("UNAVAILABLE", message, { data: { started: false } });
}
