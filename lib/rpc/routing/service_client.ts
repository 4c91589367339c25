import { type CellError, hashText, notStartedError, toCellError } from "../../base/mod.ts";
import { assertServiceName, NUCLEUS } from "../../host/home/mod.ts";
import { outputHold } from "../connection/mod.ts";
import { createClient, type Fallback, type RpcClient } from "../client/mod.ts";
import type { Hello, ServerStats } from "../call_conventions/mod.ts";
import { openCall } from "../server/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { keyOfCall } from "./hash_key.ts";
import type { Directory, Endpoint } from "./service_directory.ts";
import { Hedger, isFinal } from "./retry/hedger.ts";
import { checkDeadline } from "./retry/unmeetable_deadline_check.ts";
import { CoarseClock, DEADLINE_CHECK_MS, Pool, type PooledConnection } from "./pool/mod.ts";
import type {
  ConnectServiceOptions,
  RemoteCallOptions,
  RemoteService,
  TransportInUse,
} from "./remote_service_interface.ts";
import type { RunningRelease } from "./release_affinity.ts";
import type { Request } from "./retry/retry_decision.ts";
import { RetriedCall } from "./retry/retried_call.ts";
import { RetriedStream } from "./retry/retried_stream.ts";
import { type RouteView, viewOf } from "./routing_state_view.ts";
import { checkedRouting, routingProblem } from "./routing_options.ts";
import { InstanceProber } from "./instance_stats_prober.ts";
import { chooseTransport, TRANSPORT_VARIABLE, type TransportChoice } from "./transport_choice.ts";
import { watchStreams } from "./retry/replayable_arguments.ts";

/** Implements `RemoteService`: sends calls over the connections of a pool, and retries those that are safe to retry. */
export class ServiceClient implements RemoteService {
  readonly #pool: Pool;
  readonly #hedger: Hedger;
  readonly #transport: TransportChoice;

  constructor(
    readonly service: string,
    private readonly directory: Directory,
    private readonly defaults: ConnectServiceOptions,
  ) {
    assertServiceName(service);
    this.#transport = chooseTransport(defaults.transport);
    const connect = (endpoint: Endpoint) => this.#connect(endpoint);
    const routing = checkedRouting(defaults.routing ?? {});
    if (Object.keys(routing).length > 0) directory.avoidProxies?.();
    const pinned = defaults.schema?.species;
    this.#pool = new Pool({ service, directory, clock: new CoarseClock(), connect, pinned, routing });
    this.#hedger = new Hedger(this.#pool, ({ name, args, options }) => this.#keyHash(name, args, options));
  }

  /** Makes sure that there is a connection. */
  async connect(): Promise<void> {
    await this.#ask("connecting to", () => Promise.resolve());
  }

  schema(): Promise<Schema> {
    return this.#ask("asking for the schema of", (client) => client.schema());
  }

  connectedSchema(): Schema | undefined {
    return this.#pool.endpointSet.preferred.find(({ client }) => !client.draining)?.schema;
  }

  hello(): Promise<Hello> {
    return this.#ask("saying hello to", (client) => client.hello());
  }

  stats(): Promise<ServerStats> {
    return this.#ask("asking for the statistics of", (client) => client.stats());
  }

  isStream(method: string): Promise<boolean> {
    return this.#ask("asking for the schema of", (client) => client.isStream(method), method);
  }

  /** Calls a method. The first attempt on an existing connection takes a fast path with almost no routing overhead. */
  call(method: string, args: readonly unknown[], options?: RemoteCallOptions): Promise<unknown> {
    const { endpointSet, traffic } = this.#pool;
    if (!Array.isArray(args)) return Promise.reject(this.#noArray(method));
    const isPlain = options === undefined && endpointSet.isPlain &&
      traffic.nowMs - traffic.missedAtMs >= DEADLINE_CHECK_MS;
    return isPlain ? this.#send(method, args, undefined, undefined) : this.#callWithCare(method, args, options ?? {});
  }

  callSync(method: string, args: readonly unknown[], options?: RemoteCallOptions): unknown {
    this.directory.avoidProxies?.();
    const keyHash = this.#keyHash(method, args, options);
    let connection = this.#pool.pick(method, keyHash);
    // A synchronous call cannot wait for a connection to the instance that owns its key, nor for a new connection to
    // switch to shared memory. In both cases it uses another connection that is already in shared memory.
    if (connection === undefined && keyHash !== undefined) connection = this.#pool.pickMoved(method, keyHash);
    if (connection?.client.transport === "uds") {
      if (this.#transport === "uds") throw this.#cannotCallSync(method, this.#whyOnSocket());
      connection = this.#pool.pickMoved(method, keyHash) ?? connection;
    }
    if (connection !== undefined) return connection.client.callSync(method, args, this.#prioritised(options));
    throw this.#cannotCallSync(method, "there is no connection: await call() first, or connect() again");
  }

  stream(
    method: string,
    args: readonly unknown[],
    options: RemoteCallOptions = {},
  ): AsyncGenerator<unknown, void, void> {
    if (!Array.isArray(args)) throw this.#noArray(method);
    if ((options.key ?? options.attempts) !== undefined) this.directory.avoidProxies?.();
    const watched = watchStreams(args);
    let connection: PooledConnection | undefined;
    let startedAt = 0;
    const stream: RetriedStream = new RetriedStream({
      atOnce: () => {
        if (!this.#needsNoCare(method, options)) return undefined;
        startedAt = performance.now();
        connection = this.#pool.pick(method, this.#keyHash(method, args, options), undefined, options.affinity);
        return connection?.client.stream(method, watched.args, this.#prioritised(options));
      },
      retried: (begin, error) => {
        const request: Request<Awaited<ReturnType<typeof begin>>> = {
          what: `calling ${this.service}.${method}`,
          method,
          isQuestion: false,
          isStream: true,
          options,
          keyHash: () => this.#keyHash(method, args, options),
          canReplay: () => !stream.isOver && watched.areUntouched(),
          invoke: (client, bounded) => begin(client.stream(method, watched.args, bounded)),
        };
        if (error === undefined) return this.#run(request);
        return this.#retried(request, startedAt).againAfterStream(error, connection!);
      },
    });
    return stream;
  }

  transport(): TransportInUse | undefined {
    return this.#pool.transport;
  }

  route(): RouteView {
    return viewOf(this.service, this.#pool);
  }

  releases(): Promise<RunningRelease[]> {
    return this.#pool.releases.running();
  }

  prober(): InstanceProber {
    return new InstanceProber(this.#pool);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async close(): Promise<void> {
    await this.#pool.close();
    this.directory.close?.();
  }

  #send(
    method: string,
    args: readonly unknown[],
    options: RemoteCallOptions | undefined,
    keyHash: number | undefined,
  ): Promise<unknown> {
    const connection = this.#pool.pick(method, keyHash, undefined, options?.affinity);
    if (connection === undefined) return this.#run(this.#callRequest(method, args, options));
    if (connection.hasIdempotent) this.#hedger.onCall(options);
    connection.fallback ??= this.#fallbackOf(connection);
    return connection.client.call(method, args, options, connection.fallback);
  }

  /** The slow path, for a call with options, a key or a priority, or whose deadline may be too short. */
  #callWithCare(method: string, args: readonly unknown[], options: RemoteCallOptions): Promise<unknown> {
    const { endpointSet, traffic } = this.#pool;
    const problem = this.#problemOf(method, options);
    if (problem !== undefined) return Promise.reject(problem);
    if ((options.key ?? options.attempts ?? options.hedge) !== undefined) this.directory.avoidProxies?.();
    if (options.onAttempt !== undefined || endpointSet.injectsFaults) {
      return this.#run(this.#callRequest(method, args, options));
    }
    if (traffic.clock.now() - traffic.missedAtMs < DEADLINE_CHECK_MS) {
      const leftMs = Math.min(
        options.timeoutMs ?? this.defaults.timeoutMs ?? Infinity,
        openCall()?.remainingMs() ?? Infinity,
      );
      const refusal = checkDeadline(this.#pool, `calling ${this.service}.${method}`, method, leftMs);
      if (refusal !== undefined) return Promise.reject(refusal);
    }
    return this.#send(method, args, this.#prioritised(options), this.#keyHash(method, args, options));
  }

  /**
   * Whether a stream's first attempt can go straight to a connection. That requires valid options, no `onAttempt`
   * callback, no fault injection, and no recently missed deadline.
   */
  #needsNoCare(method: string, options: RemoteCallOptions): boolean {
    const { endpointSet, traffic } = this.#pool;
    return options.onAttempt === undefined && !endpointSet.injectsFaults &&
      traffic.nowMs - traffic.missedAtMs >= DEADLINE_CHECK_MS && this.#problemOf(method, options) === undefined;
  }

  /** A call's options with the client's priority, where the call has none of its own. */
  #prioritised(options: RemoteCallOptions | undefined): RemoteCallOptions | undefined {
    const { priority } = this.#pool.endpointSet.policy;
    return priority === undefined || (options?.priority ?? openCall()?.priority) !== undefined
      ? options
      : { ...options, priority };
  }

  /** Returns the error for invalid call options, if any. */
  #problemOf(method: string | undefined, { priority, attempts }: RemoteCallOptions): CellError | undefined {
    if (priority === undefined && attempts === undefined) return undefined;
    const [name, problem] =
      [["priority", routingProblem("priority", priority)], ["attempts", routingProblem("attempts", attempts)]]
        .find(([, problem]) => problem !== undefined) ?? [];
    if (problem === undefined) return undefined;
    const message = `calling ${this.service}.${method}: the option ${name}: ${problem}`;
    return notStartedError("INVALID_ARGUMENT", message);
  }

  /**
   * Returns the hash of a call's key; undefined unless the strategy uses keys. A call without a key gets a random hash.
   */
  #keyHash(method: string, args: readonly unknown[], options: RemoteCallOptions | undefined): number | undefined {
    const { isKeyed, policy, usable } = this.#pool.endpointSet;
    if (!isKeyed || usable.length === 0) return undefined;
    const key = options?.key ?? keyOfCall(policy.key, usable[0]!.schema.methods[method], args);
    return hashText(String(key ?? Math.random()));
  }

  #noArray(method: string): CellError {
    const message =
      `calling ${this.service}.${method}: expected the arguments as an array, such as [{ name: "World" }]`;
    return notStartedError("INVALID_ARGUMENT", message);
  }

  #cannotCallSync(method: string, why: string): CellError {
    const message = `calling ${this.service}.${method} synchronously: ${why}`;
    return notStartedError("FAILED_PRECONDITION", message);
  }

  /** Explains why a client that is restricted to Unix sockets cannot call synchronously. */
  #whyOnSocket(): string {
    const chosenBy = this.defaults.transport === undefined
      ? `${TRANSPORT_VARIABLE}=uds`
      : 'its option transport: "uds"';
    return `this client keeps to Unix sockets, by ${chosenBy}; connect with transport "shm", or await call() instead`;
  }

  /** Creates the fallback that retries calls whose first attempt on `connection` has failed. */
  #fallbackOf(connection: PooledConnection): Fallback {
    return {
      takeOver: (error, call) => {
        const request = this.#callRequest(call.name, call.args, call.options, call.isUnread);
        const retried = this.#retried(request, call.madeAt);
        const { tried, running } = this.#hedger.hedgesOf(call) ?? {};
        if (running === undefined || isFinal(error)) return retried.again(error, connection, tried);
        return running.answer.catch((thrown: unknown) => retried.again(toCellError(thrown), running.connection, tried));
      },
    };
  }

  #callRequest(
    method: string,
    given: readonly unknown[],
    options: RemoteCallOptions = {},
    isUnread = true,
  ): Request<unknown> {
    const { args, areUntouched } = watchStreams(given);
    // If `watchStreams` returned the arguments unchanged, none of them is a stream that can be read only once, so a
    // retry can send them again.
    const isReplayable = isUnread || args === given;
    return {
      what: `calling ${this.service}.${method}`,
      method,
      isQuestion: false,
      options,
      keyHash: () => this.#keyHash(method, given, options),
      canReplay: () => isReplayable && areUntouched(),
      invoke: (client, bounded) => client.call(method, args, bounded),
    };
  }

  #ask<T>(action: string, invoke: (client: RpcClient) => Promise<T>, method?: string): Promise<T> {
    const what = `${action} ${this.service}`;
    return this.#run({ what, method, isQuestion: true, options: {}, canReplay: () => true, invoke });
  }

  #run<T>(request: Request<T>): Promise<T> {
    const problem = this.#problemOf(request.method, request.options);
    return problem === undefined ? this.#retried(request, performance.now()).begin() : Promise.reject(problem);
  }

  #retried<T>(request: Request<T>, startedAt: number): RetriedCall<T> {
    const { timeoutMs, schema } = this.defaults;
    return new RetriedCall(this.#pool, request, startedAt, timeoutMs, schema);
  }

  async #connect(endpoint: Endpoint): Promise<RpcClient> {
    const { schema = endpoint.signedSchema, callerService, timeoutMs, answerBytesMax } = this.defaults;
    const link = await endpoint.dial(this.#transport);
    const hold = this.service === NUCLEUS ? undefined : outputHold();
    return createClient(hold?.wrap(link, "client") ?? link, {
      service: this.service,
      spansReleases: this.service !== NUCLEUS,
      ...(schema === undefined ? {} : { schema }),
      ...(callerService === undefined ? {} : { callerService }),
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
      ...(answerBytesMax === undefined ? {} : { answerBytesMax }),
    });
  }
}
