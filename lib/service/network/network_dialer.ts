import type { CatalogInstance } from "../agent_api/mod.ts";
import { CellError, COMMAND_SERVICE } from "../../base/mod.ts";
import { type Link, staggeredDial, tlsFirst } from "../../net/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import { ownInstance, ownService } from "../process/mod.ts";
import type { TransportChoice } from "../../rpc/routing/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";
import { type CredentialsHold, holdCredentials } from "./shared_credentials.ts";
import type { CertificateSubject, ProcessCredentials } from "./process_credentials.ts";
import { RememberedRoutes, type Route, routesOf } from "./dial_routes.ts";

/** Of all clients of this process. */
const remembered = new RememberedRoutes();

/** Connects to instances of other nodes for one client, with the credentials of this process. */
export class NetworkDialer {
  #hold: CredentialsHold | undefined;
  #stopListening: Promise<() => void> | undefined;
  #isClosed = false;

  /** `who` is the instance that calls. @default the one that this process is */
  constructor(private readonly agent: NodeAgent, private readonly who?: CertificateSubject) {}

  /**
   * Throws UNAVAILABLE when it cannot be reached or there are no credentials, UNAUTHENTICATED when one side does not believe
   * the other; each says what was tried.
   */
  async dial(known: CatalogInstance, choice: TransportChoice): Promise<Link> {
    const { dialRoute } = await import("./transports.ts");
    const credentials = await this.credentials();
    await credentials.ready();
    const routes = routesOf(known.endpoints, choice === "quic" || choice === "tls" ? choice : "auto");
    // A way that won under the other order says nothing of this one.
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
      { target: `${known.instance} of node ${known.node}`, isFinal: hasEnded },
    );
    // A relay is worth remembering where direct ways are blocked in silence. Where one answers or refuses, the process was busy, or had
    // other ports than was known, as one has whose node has just come back.
    if (route.transport !== "relay" || !isDecidedAtOnce) remembered.note(path, route);
    return link;
  }

  /** The schema that an instance has, from whichever node has told ours. Throws NOT_FOUND, UNAVAILABLE. */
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

  /** Those of this process. Connections to nodes that are removed end for as long as the client lives. */
  async credentials(): Promise<ProcessCredentials> {
    if (this.#isClosed) {
      throw new CellError("CANCELLED", "connecting over the network: this client is closed", {
        data: { started: false },
      });
    }
    const hold = this.#hold ??= holdCredentials(this.agent, this.who ?? whoAmI());
    this.#stopListening ??= hold.credentials.then((credentials) => credentials.listen({ onRevoked: closeLinks }));
    await this.#stopListening;
    return await hold.credentials;
  }
}

/** A command at a shell, or a script, is known by its process. */
function whoAmI(): CertificateSubject {
  const service = ownService();
  if (service === undefined) return { service: COMMAND_SERVICE, instance: String(process.pid) };
  return { service, instance: ownInstance() ?? service };
}

/** The agent of its node knows which instances there are: when it has none of that name, blocked ways are not waited for. */
function hasEnded({ transport }: Route, { code }: CellError): boolean {
  return transport === "relay" && code === "NOT_FOUND";
}

function closeLinks(nodes: ReadonlySet<string>): void {
  void import("./transports.ts").then(({ closeLinksOf }) => closeLinksOf(nodes));
}
