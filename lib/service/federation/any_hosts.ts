import { type ConnectServiceOptions, type Endpoint, type RemoteService, ServiceClient } from "../../rpc/routing/mod.ts";
import type { OpenService } from "../agent_api/mod.ts";
import { OpenDirectory } from "./open_directory.ts";

/** The hosts that run one package of an open service, with or without a vouch. Each connection names that package. */
export class AnyHosts {
  readonly #directory: OpenDirectory;
  /** By a host's key and address. */
  readonly #clients = new Map<string, RemoteService>();

  constructor(
    private readonly service: string,
    readonly sha256: string,
    private readonly options: ConnectServiceOptions,
    resolve: (isUrgent: boolean) => Promise<OpenService>,
  ) {
    this.#directory = new OpenDirectory(service, async (isUrgent) => {
      const { sampling, ...known } = await resolve(isUrgent);
      const accepts = (key: string): boolean => sampling?.dropped.includes(key) === false;
      return { ...known, name: `${known.name}#${sha256}`, addresses: sampling?.addresses ?? [], accepts };
    });
  }

  /** The hosts that answer, the nearest first. If there is none, the vouched hosts take the call, or give the reason. */
  find(): Promise<Endpoint[]> {
    return this.#directory.find().catch(() => []);
  }

  /** Returns a client that calls only this host. */
  clientOf(host: Endpoint): RemoteService {
    const found = (): Promise<Endpoint[]> => Promise.resolve([host]);
    return this.#clients.getOrInsertComputed(
      `${host.id} ${host.place}`,
      () => new ServiceClient(this.service, { list: found, find: found }, this.options),
    );
  }

  /** Closes the client of a host. Its calls in flight fail. */
  async forget({ id, place }: Endpoint): Promise<void> {
    const client = this.#clients.get(`${id} ${place}`);
    this.#clients.delete(`${id} ${place}`);
    await client?.close();
  }

  async close(): Promise<void> {
    this.#directory.close();
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }
}
