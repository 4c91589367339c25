import type { CatalogInstance } from "../agent_api/mod.ts";
import { CellError, COMMAND_SERVICE, notStartedError } from "../../base/mod.ts";
import { isTaskInstance } from "../../host/home/mod.ts";
import { type Link, staggeredDial, tlsFirst } from "../../net/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import { ownInstance, ownService } from "../process/mod.ts";
import type { TransportChoice } from "../../rpc/routing/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
import type { CertificateSubject, ProcessCredentials } from "./process_credentials.ts";
import { RememberedRoutes, type Route, routesOf } from "./dial_routes.ts";

/** The routes that worked, shared by all clients of this process. */
const remembered = new RememberedRoutes();

/** Connects to instances of other nodes for one client, with the credentials of this process. */
export class NetworkDialer {
  #hold: CredentialsHold | undefined;
  #stopListening: Promise<() => void> | undefined;
  #isClosed = false;

  /** `who` is the calling instance. @default this process's instance */
  constructor(private readonly agent: NodeAgent, private readonly who?: CertificateSubject) {}

  /**
   * Connects to an instance. Throws UNAVAILABLE if it is unreachable or there are no credentials, and UNAUTHENTICATED
   * if either side rejects the other. The error lists what was tried.
   */
  async dial(known: CatalogInstance, choice: TransportChoice): Promise<Link> {
    const { dialRoute } = await import("./transports.ts");
    const credentials = await this.credentials();
    await credentials.ready();
    const routes = routesOf(known.endpoints, choice === "quic" || choice === "tls" ? choice : "auto");
    // Remember each dialing order separately, since the winner depends on the order.
    const path = `${known.nodeId} ${known.isTlsFaster === true}`;
    let isDecidedAtOnce = false;
    const { link, route } = await staggeredDial(
      remembered.inOrder(path, known.isTlsFaster ? tlsFirst(routes) : routes),
      async (route, signal, onAnswer) => {
        const onOpen = (): void => {
          isDecidedAtOnce = true;
          onAnswer();
        };
        try {
          const link = await dialRoute(route, known, credentials, signal, onOpen);
          return { link, route, destroy: () => link.destroy() };
        } catch (error) {
          if (route.transport === "tls" && !signal.aborted) isDecidedAtOnce = true;
          throw error;
        }
      },
      { target: `${known.instance} of node ${known.node}`, isFinal: hasEnded, isRepeated: mayBeRestarting },
    );
    // Remember a relay only if the direct routes were silently blocked. If one answered or refused, the process was
    // just busy or had new ports, as after its node's restart.
    if (route.transport !== "relay" || !isDecidedAtOnce) remembered.note(path, route);
    return link;
  }

  /** Fetches an instance's schema through the agent. Throws NOT_FOUND or UNAVAILABLE. */
  async schemaOf({ species, instance }: CatalogInstance): Promise<Schema> {
    const schema = parseSchema(JSON.parse(await this.agent.speciesSchema(species)));
    if (schema.species === species) return schema;
    throw new CellError(
      "DATA_LOSS",
      `asking for the schema of ${instance}: expected species ${species}, found ${schema.species}`,
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#hold?.release();
    void this.#stopListening?.then((stop) => stop());
  }

  /** Returns this process's credentials. Until the dialer is closed, it also closes connections to removed nodes. */
  async credentials(): Promise<ProcessCredentials> {
    if (this.#isClosed) {
      throw notStartedError("CANCELLED", "connecting over the network: this client is closed");
    }
    const hold = this.#hold ??= holdCredentials(this.agent, this.who ?? whoAmI());
    this.#stopListening ??= hold.credentials.then((credentials) => credentials.listen({ onRevoked: closeLinks }));
    await this.#stopListening;
    return await hold.credentials;
  }
}

/**
 * Returns this process's certificate subject. A command or script is identified by its pid. So is a task, which holds no
 * instance's lock: the agent certifies it as the service that has started it.
 */
function whoAmI(): CertificateSubject {
  const service = ownService();
  const instance = ownInstance() ?? "";
  if (service === undefined || isTaskInstance(instance)) {
    return { service: COMMAND_SERVICE, instance: String(process.pid) };
  }
  return { service, instance: instance || service };
}

/** Whether the relaying agent reports that the instance is gone, so that the other routes need not be awaited. */
function hasEnded({ transport }: Route, { code }: CellError): boolean {
  return transport === "relay" && code === "NOT_FOUND";
}

/** Whether a relay to a node behind a router may be back long before the direct routes to that node time out. */
function mayBeRestarting({ through }: Route, { code }: CellError): boolean {
  return through !== undefined && code === "UNAVAILABLE";
}

function closeLinks(nodes: ReadonlySet<string>): void {
  void import("./transports.ts").then(({ closeLinksOf }) => closeLinksOf(nodes));
}
