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

/** An agent that does not answer within this time is treated like one that knows nothing. */
export const ANSWER_MS_MAX = 2 * SECOND;
/** The agent asks the other nodes for at most 500 ms, and whoever wakes a service for a caller waits until it runs. */
export const LOOKUP_MS_MAX = 60 * SECOND;

/** Where this machine is. */
export interface OwnNode {
  readonly id: string;
  readonly name: string;
  readonly region: string;
  readonly zone: string;
}

/** Whether an agent runs here, and whether it has a network; one that is starting has yet to say. */
export type AgentState = "absent" | "starting" | "offline" | "online";

/** What the agent says for as long as it is listened to. It is iterated over once. */
export interface AgentStream<T> extends AsyncIterable<T> {
  /** Listens no longer. Whoever waits for an item then may get an error. */
  close(): void;
}

/** The agent's methods that give an answer and no stream. */
type Questions = Pick<AgentMethods, "discover" | "lookup" | "members" | "services" | "speciesSchema">;

/** What a process asks its node's agent about the network. Every method but `state` throws UNAVAILABLE when there is none. */
export interface NodeAgent extends Questions {
  /** Costs some microseconds: the agent is not asked. */
  state(): AgentState;
  /** This machine. */
  self(): Promise<OwnNode>;
  /** What `discover` says, at once and whenever it changes. */
  watch(service: string): AgentStream<CatalogInstance[]>;
  /** Who the process is, at once, and again before it expires and when a node was removed. */
  credentials(request: CredentialsRequest): AgentStream<IssuedCredentials>;
  /** The instance is known to others until the stream is closed. */
  advertise(advertisement: Advertisement): AgentStream<boolean>;
}

/** The agent of this home. Streams never keep the process alive, questions do until they are answered. */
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
    // Several callers wait for one answer: it is part of none of their calls.
    return await outsideCalls(() => client.call(method, args, { timeoutMs })) as T;
  }

  /** One connection for all questions. It lets the process end as soon as nothing is asked. */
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

  /** `older` is called instead at an agent that lacks `method`. */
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
