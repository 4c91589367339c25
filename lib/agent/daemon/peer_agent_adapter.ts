import { AGENT_SCHEMA, METHOD_LISTS } from "../../service/agent_api/mod.ts";
import { type CellError, notStartedError } from "../../base/mod.ts";
import type { Cluster, Condition, LocalNode } from "../../cluster/mod.ts";
import type { Health } from "../../cluster/gossip/catalog/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Link } from "../../net/mod.ts";
import { packageSchema } from "../../package/mod.ts";
import { roleHandlers } from "../../service/role/mod.ts";
import { createServer, type RpcServer } from "../../rpc/mod.ts";
import { isStopped, stoppedError } from "../supervisor/mod.ts";
import { isLent } from "../../state/mod.ts";
import type { LocalServices } from "../services/mod.ts";

const HEALTHS: { readonly [state: string]: Health } = { up: "up", degraded: "degraded" };

/** The dependencies of `PeerAgentAdapter`. */
export interface PeerAgentOptions {
  /** Returns the objects that handle the agent's RPC methods. */
  handlers(): readonly object[];
  /** See `LocalNode.onRecord`. */
  onRecord(bytes: Uint8Array): void;
  log(line: string): void;
}

/** The interface of this agent to the agents of other nodes. */
export class PeerAgentAdapter implements LocalNode {
  #server: RpcServer | undefined;

  constructor(private readonly services: LocalServices, private readonly options: PeerAgentOptions) {}

  onRecord(bytes: Uint8Array): void {
    this.options.onRecord(bytes);
  }

  /** Lets other agents find and wake the services of this node. */
  answerOn(cluster: Cluster): void {
    cluster.answer({ has: (_caller, service) => this.#has(service), wake: (_caller, service) => this.#wake(service) });
  }

  #has(service: string): boolean {
    const deployed = this.services.supervisor.deployed.get(service);
    if (deployed === undefined || isLent(deployed)) return false;
    if (isStopped(deployed)) throw stoppedError(service);
    return true;
  }

  startsHere(service: string): boolean {
    const { supervisor } = this.services;
    const deployed = supervisor.deployed.get(service);
    return deployed !== undefined && !isStopped(deployed) && supervisor.core.service(service)?.state !== "down";
  }

  async #wake(service: string): Promise<boolean> {
    if (!this.#has(service)) return false;
    await this.services.supervisor.wake(service, undefined);
    return true;
  }

  async schemaOf(species: string): Promise<string | undefined> {
    const releases = this.services.supervisor.deployed.all().flatMap((service) => service.releases);
    const release = releases.findLast((one) => one.species === species);
    return release === undefined ? undefined : JSON.stringify(await packageSchema(release.package));
  }

  conditions(): ReadonlyMap<string, Condition> {
    return new Map(
      this.services.instances().map(({ instance, state, load, release }) => [
        instance,
        { health: HEALTHS[state] ?? "down", load: Math.min(1, load?.cpuShare ?? 0), release },
      ]),
    );
  }

  acceptAgent(link: Link): void {
    this.#server ??= this.#serve();
    this.#server.accept(link);
  }

  #serve(): RpcServer {
    const handlers = roleHandlers(AGENT_SCHEMA, this.options.handlers());
    for (const method of Object.keys(handlers)) {
      if (!METHOD_LISTS.remote.includes(method)) handlers[method] = { fn: () => Promise.reject(notForOthers(method)) };
    }
    return createServer({
      schema: AGENT_SCHEMA,
      handlers,
      instance: NUCLEUS,
      log: ({ level, message }) => {
        if (level !== "debug") this.options.log(`${level}: ${message}`);
      },
    });
  }
}

function notForOthers(method: string): CellError {
  return notStartedError(
    "PERMISSION_DENIED",
    `calling nucleus.${method} from another node: only this node's own processes may`,
  );
}
