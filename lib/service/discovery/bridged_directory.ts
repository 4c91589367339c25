import { basename, join } from "node:path";
import { type CellError, notStartedError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { dialNodeSocket } from "../../net/mod.ts";
import type { Directory, Endpoint, KeptSpecies } from "../../rpc/routing/mod.ts";
import { activateOn, callAgent } from "./start_on_demand.ts";
import { type MachineAccess, MachineDirectory } from "./local_directory.ts";

/**
 * Finds a service's instances for a runtime that has only Unix sockets. It prefers this machine's instances. Otherwise
 * it asks the agent for a bridge: a local socket that forwards to another node.
 */
export class BridgedDirectory implements Directory {
  readonly #local: MachineDirectory;
  /** The bridged endpoint, once the service was found on another node. */
  #elsewhere: Endpoint[] = [];
  /**
   * The endpoint for the schema version that the caller was compiled against, if that version runs only on other nodes.
   */
  #woken: Endpoint | undefined;

  /**
   * `species` is the schema fingerprint that the caller was compiled against. With `staysLocal`, the caller keeps
   * calling this machine's instances during a canary, because its chosen transport cannot go through the agent's
   * forwarding socket.
   */
  constructor(
    private readonly access: MachineAccess,
    private readonly species: string | undefined,
    private staysLocal = false,
  ) {
    this.#local = new MachineDirectory(access, (service, species) => activateOn(access, service, species));
  }

  async list(service: string): Promise<readonly Endpoint[]> {
    const here = await this.#local.list(service);
    const species = this.#woken?.species;
    const isBridged = species !== undefined && this.keptSpecies(service)?.species.includes(species) &&
      here.every((endpoint) => endpoint.species !== species);
    if (isBridged) return this.#duringCanary(service, [...here, this.#woken!]);
    return here.length > 0 ? this.#duringCanary(service, here) : this.#elsewhere;
  }

  async find(service: string): Promise<Endpoint[]> {
    try {
      return this.#duringCanary(service, await this.#local.find(service));
    } catch (notHere) {
      if (!this.#isInCluster()) throw notHere;
      await this.#reach(service, notHere);
      const here = this.#local.ready(service);
      return here.length > 0 ? here : this.#elsewhere = [this.#bridged(service, notHere)];
    }
  }

  keptSpecies(service: string): KeptSpecies | undefined {
    return this.#local.keptSpecies(service);
  }

  avoidProxies(): void {
    this.staysLocal = true;
  }

  async wake(service: string, species: string): Promise<Endpoint[]> {
    const isUp = await activateOn(this.access, service, species);
    const here = this.#local.ready(service).filter((endpoint) => endpoint.species === species);
    if (here.length > 0 || !isUp) return here;
    return [this.#woken = this.#bridged(service, noAgent(service), species)];
  }

  /**
   * During a canary, replaces the endpoints of the canary and of the previous release with the agent's forwarding
   * socket, so that the agent can give the canary its share of the traffic.
   */
  #duringCanary(service: string, endpoints: readonly Endpoint[]): Endpoint[] {
    const canary = this.staysLocal ? undefined : this.keptSpecies(service)?.canary;
    if (canary === undefined || !this.#isInCluster()) return [...endpoints];
    const old = endpoints.filter(({ species }) => species !== canary.species && species !== canary.replaces);
    return [...old, this.#bridged(service, noAgent(service), canary.replaces)];
  }

  #isInCluster(): boolean {
    return this.access.ownerOf({ service: NUCLEUS, number: undefined })?.isOnline === true;
  }

  /**
   * Returns an endpoint behind a bridge. Each dial asks the agent again, because a path is valid for one connection.
   */
  #bridged(service: string, notHere: unknown, species?: string): Endpoint {
    const dial = async () => await dialNodeSocket(await this.#reach(service, notHere, species), 0);
    return { id: `bridge/${species ?? service}`, species, release: undefined, distance: 1, dial };
  }

  /** Asks the agent for a socket that leads to the service. Throws `notHere` if the agent is absent. */
  async #reach(service: string, notHere: unknown, species = this.species): Promise<string> {
    return await reach(this.access, service, notHere, species);
  }
}

/** The directory of the open service `name` for such a runtime. Its one endpoint is the agent's bridge to the hosts. */
export function openBridge(access: MachineAccess, name: string): Directory {
  const why = `connecting to ${name}: the node agent does not run here. Start it with cell up. In a test, mock it.`;
  const socket = (): Promise<string> => reach(access, name, notStartedError("FAILED_PRECONDITION", why));
  const dial = async () => await dialNodeSocket(await socket(), 0);
  let endpoints: Endpoint[] = [];
  const find = async (): Promise<Endpoint[]> => {
    await socket();
    return endpoints = [{ id: `bridge/${name}`, species: undefined, release: undefined, distance: 1, dial }];
  };
  return { list: () => Promise.resolve(endpoints), find };
}

async function reach(access: MachineAccess, service: string, notHere: unknown, species?: string): Promise<string> {
  const path = await callAgent(access, "reach", service, species);
  if (path === undefined) throw notHere;
  // In a container the home may be mounted at another path than the agent knows.
  return join(access.home(), "run", basename(path));
}

function noAgent(service: string): CellError {
  return notStartedError("UNAVAILABLE", `reaching ${service}: the node agent does not run`);
}
