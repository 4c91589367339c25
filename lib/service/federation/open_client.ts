import { SECOND } from "../../base/mod.ts";
import {
  type ConnectServiceOptions,
  type RemoteCallOptions,
  type RemoteService,
  ServiceClient,
} from "../../rpc/routing/mod.ts";
import { parseSchema, type Schema } from "../../schema/mod.ts";
import type { OpenService, SampleTerms } from "../agent_api/mod.ts";
import { AnyHosts } from "./any_hosts.ts";
import type { OpenDirectory } from "./open_directory.ts";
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
  #anyHosts: AnyHosts | undefined;
  #sampler: RemoteService | undefined;

  constructor(
    service: string,
    vouchedHosts: OpenDirectory,
    private readonly options: ConnectServiceOptions,
    private readonly ports: OpenClientPorts,
  ) {
    super(service, vouchedHosts, options);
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
    await Promise.all([super.close(), this.#anyHosts?.close(), this.#sampler?.close()]);
  }

  async #callAnyHost(
    { sampling, vouched }: Terms,
    method: string,
    args: readonly unknown[],
    options: RemoteCallOptions = {},
  ): Promise<unknown> {
    const hosts = await this.#hostsOf(sampling.package);
    const nearest = (await hosts.find()).find(({ id }) => !this.#passedOver.has(id) && !sampling.dropped.includes(id));
    if (nearest === undefined || vouched.some(({ key }) => key === nearest.id)) return NO_ANSWER;
    const own = this.#sampler ??= this.ports.open(sampling.service);
    // A host that keeps silent leaves half of the time for the call on this machine.
    const timeoutMs = (options.timeoutMs ?? this.options.timeoutMs ?? TIMEOUT_MS_DEFAULT) / 2;
    return await sampledCall({
      callHost: () => hosts.clientOf(nearest).call(method, args, { ...options, timeoutMs, attempts: 1 }),
      callHere: () => own.call(method, args, options),
      passOver: () => this.#passedOver.add(nearest.id),
      drop: async () => {
        await Promise.all([this.ports.drop(hosts.sha256, nearest.id, nearest.place!), hosts.forget(nearest)]);
        this.#terms = undefined;
      },
      random: Math.random,
    });
  }

  /** Two releases may answer differently, so the connections of one package are not used for another. */
  async #hostsOf(sha256: string): Promise<AnyHosts> {
    const before = this.#anyHosts;
    if (before?.sha256 === sha256) return before;
    const hosts = this.#anyHosts = new AnyHosts(this.service, sha256, this.options, this.ports.resolve);
    await before?.close();
    return hosts;
  }

  /** Only the first call waits for the agent. Later ones start a refresh when it is due. */
  #presentTerms(): Promise<Terms | undefined> {
    const known = this.#terms;
    if (known !== undefined && performance.now() - this.#termsAtMs < TERMS_MS) return known;
    this.#termsAtMs = performance.now();
    const fresh: Promise<Terms | undefined> = this.ports.resolve(false).then(({ sampling, vouched }) => {
      this.#passedOver.clear();
      this.#terms = fresh;
      return sampling && { sampling, vouched, schema: parseSchema(JSON.parse(sampling.schema)) };
    }, (error: unknown) => {
      // Without terms the vouched hosts get all calls. Those that are connected go on while the agent is down.
      this.#terms = known && fresh;
      if (known === undefined) throw error;
      return undefined;
    });
    return this.#terms ??= fresh;
  }
}

/** A stream cannot be run twice, so a method with one stays with the vouched hosts. */
function isPure(terms: Terms | undefined, name: string): boolean {
  const method = terms !== undefined && Object.hasOwn(terms.schema.methods, name) && terms.schema.methods[name];
  return Boolean(method && method.pure && !method.resultStream && !method.params.some(({ stream }) => stream));
}
