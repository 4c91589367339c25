import { SECOND, toCellError } from "../../base/mod.ts";
import {
  type ConnectServiceOptions,
  type RemoteCallOptions,
  type RemoteService,
  ServiceClient,
} from "../../rpc/routing/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import type { OpenService, SampleTerms } from "../agent_api/mod.ts";
import { OpenDirectory } from "./open_directory.ts";
import { NO_ANSWER, sampledCall } from "./sampled_call.ts";

/** How long a client relies on the agent's answer, and passes over a host that has failed. */
const TERMS_MS = 15 * SECOND;
const TIMEOUT_MS_DEFAULT = 30 * SECOND;

/** The parts of this machine that an `OpenClient` needs. */
export interface OpenClientPorts {
  /** The agent's `resolveOpen` for the client's service. */
  resolve(isUrgent: boolean): Promise<OpenService>;
  /** The agent's `dropHost` for the client's service. */
  drop(sha256: string, key: string, address: string): Promise<void>;
  /** Opens a service of this machine. */
  open(service: string): RemoteService;
}

/** The facts under which any host may answer. */
interface Terms {
  readonly sampling: SampleTerms;
  readonly schema: Schema;
  readonly vouched: OpenService["vouched"];
}

/**
 * The client of an open service. Its calls go to vouched hosts, as those of any client go to instances. If author and
 * caller have both chosen it, a pure method goes to the nearest host that runs the same package as this machine.
 */
export class OpenClient extends ServiceClient {
  #terms: Promise<Terms | undefined> | undefined;
  #termsAtMs = -Infinity;
  /** The keys of hosts that have failed under the present terms. */
  readonly #passedOver = new Set<string>();
  readonly #anyHosts: OpenDirectory;
  /** By a host's key and address, or by the name of the local service. */
  readonly #clients = new Map<string, RemoteService>();

  constructor(
    service: string,
    vouchedHosts: OpenDirectory,
    private readonly options: ConnectServiceOptions,
    private readonly ports: OpenClientPorts,
  ) {
    super(service, vouchedHosts, options);
    this.#anyHosts = new OpenDirectory(service, async (isUrgent) => {
      const { sampling, ...known } = await ports.resolve(isUrgent);
      if (sampling === undefined) return { ...known, addresses: [], accepts: () => false };
      const accepts = (key: string): boolean => !sampling.dropped.includes(key);
      return { ...known, name: `${known.name}#${sampling.package}`, addresses: sampling.addresses, accepts };
    });
  }

  /** A client that may use any host needs no vouched one until it calls a method that is not pure. */
  override async connect(): Promise<void> {
    if (await this.#presentTerms() === undefined) await super.connect();
  }

  override async schema(): Promise<Schema> {
    const terms = await this.#presentTerms();
    return terms === undefined ? await super.schema() : this.options.schema ?? terms.schema;
  }

  override async isStream(method: string): Promise<boolean> {
    return !isPure(await this.#presentTerms(), method) && await super.isStream(method);
  }

  override async call(method: string, args: readonly unknown[], options?: RemoteCallOptions): Promise<unknown> {
    const terms = await this.#presentTerms();
    const answer = isPure(terms, method) ? await this.#callAnyHost(terms!, method, args, options) : NO_ANSWER;
    return answer === NO_ANSWER ? await super.call(method, args, options) : answer;
  }

  override async close(): Promise<void> {
    this.#anyHosts.close();
    await Promise.all([super.close(), ...[...this.#clients.values()].map((client) => client.close())]);
  }

  async #callAnyHost(
    { sampling, vouched }: Terms,
    method: string,
    args: readonly unknown[],
    options: RemoteCallOptions = {},
  ): Promise<unknown> {
    // Without such a host, the vouched ones get the call, or give the reason.
    const endpoints = await this.#anyHosts.find().catch(() => []);
    const nearest = endpoints.find(({ id }) => !this.#passedOver.has(id) && !sampling.dropped.includes(id));
    if (nearest === undefined || vouched.some(({ key }) => key === nearest.id)) return NO_ANSWER;
    const { id: key, place: address } = nearest;
    const found = (): Promise<[typeof nearest]> => Promise.resolve([nearest]);
    const host = this.#clients.getOrInsertComputed(
      `${key} ${address}`,
      () => new ServiceClient(this.service, { list: found, find: found }, this.options),
    );
    const own = this.#clients.getOrInsertComputed(sampling.service, this.ports.open);
    // A host that keeps silent leaves half of the time for the call on this machine.
    const timeoutMs = (options.timeoutMs ?? this.options.timeoutMs ?? TIMEOUT_MS_DEFAULT) / 2;
    return await sampledCall({
      callHost: () => host.call(method, args, { ...options, timeoutMs, attempts: 1 }),
      callHere: () => own.call(method, args, options),
      passOver: () => this.#passedOver.add(key),
      drop: async () => {
        await this.ports.drop(sampling.package, key, address!);
        this.#termsAtMs = -Infinity;
      },
      random: Math.random,
    });
  }

  #presentTerms(): Promise<Terms | undefined> {
    if (performance.now() - this.#termsAtMs < TERMS_MS) return this.#terms!;
    this.#termsAtMs = performance.now();
    return this.#terms = this.ports.resolve(false).then(({ sampling, vouched }) => {
      this.#passedOver.clear();
      return sampling && { sampling, vouched, schema: parseSchema(JSON.parse(sampling.schema)) };
    }, (error: unknown) => {
      this.#termsAtMs = -Infinity;
      // While the agent is down, the hosts that are connected go on.
      if (this.connectedSchema() === undefined) throw toCellError(error);
      return undefined;
    });
  }
}

/** A stream cannot be run twice, so a method with one stays with the vouched hosts. */
function isPure(terms: Terms | undefined, name: string): boolean {
  const method = terms !== undefined && Object.hasOwn(terms.schema.methods, name) && terms.schema.methods[name];
  return Boolean(method && method.pure && !method.resultStream && !method.params.some(({ stream }) => stream));
}
