import type { CatalogInstance } from "../agent_api/mod.ts";
import { answerWithin, CellError, type Code, MS, notStartedError, SECOND, toCellError } from "../../base/mod.ts";
import { notStarted } from "../../rpc/mod.ts";
import {
  type Directory,
  type Endpoint,
  type KeptSpecies,
  type SearchScope,
  serviceNotFound,
} from "../../rpc/routing/mod.ts";
import type { NodeAgent, OwnNode } from "./local_agent_client.ts";
import { offlineError } from "./offline_error.ts";
import { type InstanceDialer, remoteEndpoint } from "./remote_endpoint.ts";
import { routesOf } from "./dial_routes.ts";
import { ReconnectingStream } from "./reconnecting_stream.ts";

/** How long to wait for the agent to name remote instances before a sleeping local service is started too. */
export const HEAD_START_MS = 20 * MS;
/** How long a listing waits for the first update from the cluster; later listings have it. */
export const FIRST_UPDATE_MS_MAX = 1 * SECOND;
/** The maximum number of instances of a service that one client calls. */
export const ENDPOINTS_MAX = 4_096;
/** The error codes that mean that the agent is absent or does not answer. */
const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);
/** The membership states of nodes that do not answer now, but may return soon. */
const SILENT: ReadonlySet<string> = new Set(["suspect", "failed"]);

/** The directory of this machine's instances. */
export interface MachineDirectory extends Directory {
  /** The instances that accept connections at this moment; nobody is asked and nothing started. */
  ready(service: string): Endpoint[];
}

/** The dependencies and options of `ClusterDirectory`. */
export interface ClusterDirectoryOptions {
  readonly local: MachineDirectory;
  readonly agent: NodeAgent;
  readonly dialer: InstanceDialer;
  /** Whether all connections must use the network, even those to instances on this machine. */
  readonly isInsisting: boolean;
}

/** The result of looking a service up on the other nodes. */
interface Answer {
  readonly endpoints: Endpoint[];
  /** Why a node that has the service cannot start it. */
  readonly error?: CellError;
  /** Why the agent did not answer the lookup. */
  readonly silence?: CellError;
}

/**
 * Finds one service's instances on this machine and, if the agent's network is on, on all other nodes. Without a
 * network, the only extra cost is one check of a lock file when no instance runs locally.
 */
export class ClusterDirectory implements Directory {
  #self: OwnNode | undefined;
  #watch: ReconnectingStream<CatalogInstance[]> | undefined;
  /** The agent's last list of instances. It is kept while the agent is down. */
  #known: readonly CatalogInstance[] | undefined;
  readonly #firstUpdate = Promise.withResolvers<void>();
  #onChange: () => void = () => {};

  constructor(private readonly options: ClusterDirectoryOptions) {}

  /** Lists a service's instances, and subscribes to changes in the cluster until the directory is closed. */
  async list(service: string): Promise<readonly Endpoint[]> {
    const { local, isInsisting } = this.options;
    const here = isInsisting ? [] : await local.list(service);
    await this.#follow(service);
    const elsewhere = this.#elsewhere();
    return this.#self === undefined ? here : [...this.#named(here), ...elsewhere];
  }

  async find(service: string, reach: SearchScope = "near"): Promise<Endpoint[]> {
    const { local, agent, isInsisting } = this.options;
    const here = isInsisting ? [] : this.#named(local.ready(service));
    const known = [...here, ...this.#elsewhere()];
    if (known.length > 0 && reach === "near") return known;
    const state = agent.state();
    if (state === "online") return isInsisting ? await this.#insist(service) : await this.#ask(service, here);
    // The instances that were known before the agent stopped are still usable.
    if (known.length > 0) return known;
    if (isInsisting) throw offlineError(service, state);
    return await local.find(service, reach).catch((thrown: unknown) => {
      // Ask the cluster if the agent has come online meanwhile. While it was starting, its NOT_FOUND covered only this
      // node.
      if (toCellError(thrown).code !== "NOT_FOUND" || agent.state() !== "online") throw thrown;
      return this.#ask(service, here);
    });
  }

  keptSpecies(service: string): KeptSpecies | undefined {
    return this.options.local.keptSpecies?.(service);
  }

  async wake(service: string, species: string): Promise<Endpoint[]> {
    const { local, agent, isInsisting } = this.options;
    const here = await local.wake?.(service, species) ?? [];
    if (here.length > 0 && !isInsisting) return [...this.#named(here)];
    if (agent.state() !== "online") return [];
    const found = await this.#endpointsOf(isInsisting ? agent.discover(service) : agent.lookup(service));
    return found.filter((endpoint) => endpoint.species === species);
  }

  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  close(): void {
    this.#watch?.close();
    this.options.dialer.close();
  }

  async #ask(service: string, here: readonly Endpoint[]): Promise<Endpoint[]> {
    const asked = this.#lookUp(service);
    if (here.length > 0) return [...here, ...(await asked).endpoints];
    const atOnce = await answerWithin(asked, HEAD_START_MS);
    if (atOnce !== undefined && atOnce.endpoints.length > 0) return atOnce.endpoints;
    return await this.#startHere(service, asked);
  }

  /** Finds or starts a local instance, and falls back to the other nodes' instances. */
  async #startHere(service: string, asked: Promise<Answer>): Promise<Endpoint[]> {
    try {
      return await this.options.local.find(service, "everywhere");
    } catch (thrown) {
      const { endpoints, error, silence } = await asked;
      if (endpoints.length > 0) return endpoints;
      const local = toCellError(thrown);
      if (local.code !== "NOT_FOUND") throw local;
      if (silence !== undefined) throw unasked(local, silence);
      throw error ?? await this.#notFoundError(service, local);
    }
  }

  /** Finds instances over the network only. A sleeping local service is started, and the next attempt finds it. */
  async #insist(service: string): Promise<Endpoint[]> {
    const { agent } = this.options;
    const running = await this.#endpointsOf(agent.discover(service)).catch((thrown: unknown) => {
      const error = toCellError(thrown);
      const message = `asking the node agent where ${service} listens: ${error.message}`;
      throw notStartedError(ABSENT.has(error.code) ? "UNAVAILABLE" : error.code, message, { cause: error });
    });
    if (running.length > 0) return running;
    const found = await this.#startHere(service, this.#lookUp(service));
    const elsewhere = found.filter(({ distance }) => distance > 0);
    if (elsewhere.length > 0) return elsewhere;
    throw notStartedError("UNAVAILABLE", `${service} runs here and does not listen to the network yet`);
  }

  async #lookUp(service: string): Promise<Answer> {
    try {
      return { endpoints: await this.#endpointsOf(this.options.agent.lookup(service)) };
    } catch (thrown) {
      const error = toCellError(thrown);
      // No answer from the agent does not mean that the service does not exist.
      if (ABSENT.has(error.code)) return { endpoints: [], silence: error };
      // An agent that starts or ends has no socket, which gives NOT_FOUND.
      return error.code === "NOT_FOUND" ? { endpoints: [] } : { endpoints: [], error: notStarted(error) };
    }
  }

  async #endpointsOf(asked: Promise<CatalogInstance[]>): Promise<Endpoint[]> {
    const [self, known] = await Promise.all([this.#whoIsSelf(), asked]);
    return this.#endpoints(known, self);
  }

  /** Adds to each local endpoint the `globalId` by which other nodes know its instance. */
  #named(here: readonly Endpoint[]): readonly Endpoint[] {
    const self = this.#self;
    return self === undefined ? here : here.map((endpoint) => ({ ...endpoint, globalId: `${self.id}/${endpoint.id}` }));
  }

  #elsewhere(): Endpoint[] {
    if (this.#self === undefined || this.#known === undefined) return [];
    // Drop the known instances if the node has left its cluster, but keep them while the agent is only down.
    if (this.options.agent.state() === "offline") return [];
    return this.#endpoints(this.#known, this.#self);
  }

  /**
   * Converts catalog entries to endpoints. This node's instances are normally skipped, since their locks are more
   * current.
   */
  #endpoints(known: readonly CatalogInstance[], self: OwnNode): Endpoint[] {
    const { dialer, isInsisting } = this.options;
    const wanted = known.filter(({ nodeId, endpoints }) =>
      isInsisting ? routesOf(endpoints, "auto").length > 0 : nodeId !== self.id
    );
    return wanted.slice(0, ENDPOINTS_MAX).map((instance) => remoteEndpoint(instance, self, dialer));
  }

  async #whoIsSelf(): Promise<OwnNode> {
    return this.#self ??= await this.options.agent.self();
  }

  /** Opens the stream of updates, and waits for the first one. */
  async #follow(service: string): Promise<void> {
    const { agent } = this.options;
    if (this.#watch === undefined) {
      if (agent.state() !== "online") return;
      this.#watch = new ReconnectingStream({
        agent,
        open: () => agent.watch(service),
        onItem: (known) => {
          this.#known = known;
          this.#firstUpdate.resolve();
          this.#onChange();
        },
      });
    }
    // Ignore an error here. The listing then has only local instances; the next listing asks the agent again, and
    // `find` reports the error.
    if (this.#self === undefined) await answerOrError(this.#whoIsSelf());
    if (this.#known === undefined) await answerWithin(this.#firstUpdate.promise, FIRST_UPDATE_MS_MAX);
  }

  async #notFoundError(service: string, here: CellError): Promise<CellError> {
    const { agent } = this.options;
    const [names, members] = await Promise.all([answerOrError(agent.services()), answerOrError(agent.members())]);
    if (members instanceof CellError && ABSENT.has(members.code)) return unasked(here, members);
    // The service is already known to be missing. If the agent refuses these lists, the error only lacks its
    // suggestions.
    const services = names instanceof CellError ? [] : names;
    const others = members instanceof CellError ? [] : members.filter(({ isSelf }) => !isSelf);
    const silent = others.filter(({ state }) => SILENT.has(state)).map(({ name }) => name);
    const wasAsked = others.some(({ state }) => state === "alive");
    return serviceNotFound({ service, here, services, silent, wasAsked });
  }
}

/** The error for a service that is not local, when the agent did not answer whether another node has it. */
function unasked(here: CellError, silence: CellError): CellError {
  const message = `${here.message} The agent could not check the other nodes: ${silence.message}`;
  return notStartedError("UNAVAILABLE", message, { cause: silence });
}

/** The agent's answer, or its error as a value. Any other exception is a fault of this program, and is thrown. */
async function answerOrError<T>(asked: Promise<T>): Promise<T | CellError> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof CellError) return error;
    throw error;
  }
}
