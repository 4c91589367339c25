/**
 * The module that a service may import as "cell". A service needs none of it: every exported function is a method.
 * The binary resolves the import; there is nothing to install.
 */
declare module "cell" {
  /** An integer from -128 to 127. */
  export type i8 = number & { readonly __cellNumber?: "i8" };
  /** An integer from 0 to 255. */
  export type u8 = number & { readonly __cellNumber?: "u8" };
  /** An integer from -32,768 to 32,767. */
  export type i16 = number & { readonly __cellNumber?: "i16" };
  /** An integer from 0 to 65,535. */
  export type u16 = number & { readonly __cellNumber?: "u16" };
  /** An integer from -2,147,483,648 to 2,147,483,647. */
  export type i32 = number & { readonly __cellNumber?: "i32" };
  /** An integer from 0 to 4,294,967,295. */
  export type u32 = number & { readonly __cellNumber?: "u32" };
  /** A bigint from -2^63 to 2^63-1. */
  export type i64 = bigint & { readonly __cellNumber?: "i64" };
  /** A bigint from 0 to 2^64-1. */
  export type u64 = bigint & { readonly __cellNumber?: "u64" };
  /** A number of single precision: half the bytes of a plain `number`. */
  export type f32 = number & { readonly __cellNumber?: "f32" };

  /** The canonical gRPC codes. */
  export type Code =
    | "CANCELLED"
    | "UNKNOWN"
    | "INVALID_ARGUMENT"
    | "DEADLINE_EXCEEDED"
    | "NOT_FOUND"
    | "ALREADY_EXISTS"
    | "PERMISSION_DENIED"
    | "RESOURCE_EXHAUSTED"
    | "FAILED_PRECONDITION"
    | "ABORTED"
    | "OUT_OF_RANGE"
    | "UNIMPLEMENTED"
    | "INTERNAL"
    | "UNAVAILABLE"
    | "DATA_LOSS"
    | "UNAUTHENTICATED";

  /** An error that reaches the caller with its code, its message and its data. */
  export class CellError extends Error {
    constructor(code: Code, message: string, options?: { retryable?: boolean; data?: unknown; cause?: unknown });
    readonly name: "CellError";
    readonly code: Code;
    /** Whether the same call may succeed when it is made again. */
    readonly retryable: boolean;
    readonly data: unknown;
  }

  /** The options of `method`: retries, limits, events and schedules. */
  export interface MethodOptions {
    /**
     * Whether the method is safe to run twice. If so, the caller repeats a call on another instance: after a crash, after
     * UNAVAILABLE, and beside a first attempt that is unusually slow.
     * @default false
     */
    idempotent?: boolean;
    /**
     * The result depends on the arguments alone: no clock, random number, state or other service. A pure method is
     * idempotent. In the open network, a caller can check it by running it, so any host may answer it.
     * @default false
     */
    pure?: boolean;
    /**
     * The longest a call may take when its caller sets no shorter deadline. An event's handler is told to stop then,
     * and is retried only after it has ended.
     * @default 30_000 for calls without streams, no limit for streams
     */
    timeoutMs?: number;
    /**
     * The maximum number of concurrent calls; further ones wait.
     * @default Infinity
     */
    maxConcurrency?: number;
    /**
     * The event that this method handles. One of the service's instances runs it for each event, at least once. This option
     * and those below it are constants: they are read from the source.
     */
    on?: string;
    /** Runs the method on a schedule, once in the whole cluster: "0 3 * * *" (minute, hour, day, month, weekday) or "@daily". */
    cron?: string;
    /** The zone of `cron`, such as "Europe/Berlin". @default "UTC" */
    timeZone?: string;
    /**
     * The parameter that is a call's key, or the field of the event: text, a number or a bigint; "user.id" names a nested
     * one. The calls or events of one key run one at a time, in order, on one instance.
     */
    shardBy?: string;
    /**
     * Makes the method a workflow: a call starts a run, which goes on through restarts, deploys and failovers. `timeoutMs`
     * and `retries` then apply to each step. @default false
     */
    workflow?: boolean;
    /** Only events whose `shardBy` field has one of these values. @default all events */
    only?: readonly (string | number | bigint)[];
    /** Ascending bounds for a numeric `shardBy` field: each range is one key. A bound belongs to the range above it. */
    ranges?: readonly number[];
    /** "key": a failing event holds up the later ones of its key. "none": they pass it. @default "key" */
    order?: "key" | "none";
    /** An event goes only to an instance whose node has these resources free. */
    needs?: Needs;
    /** The priority of the handler's events. A waiting event rises one level every 30 s. @default "medium" */
    priority?: Priority;
    /** How long one event usually takes. Shards leave an instance that is much slower. @default the median of the last day */
    expectedMs?: number;
    /** How often a failed event is tried again, after 1 s doubling to 5 min, before it is a dead letter. @default 5 */
    retries?: number;
  }

  /** The resources that a handler needs. */
  export interface Needs {
    /** The number of cores. "low", "medium", "high" and "critical" mean 0.1, 0.5, 1 and 2. */
    cpu?: number | Priority;
    /** A size such as "256MB", or a number of bytes. */
    memory?: string | number;
  }

  /** Declares a workflow: `export const order = method({ shardBy: "id", workflow: true }, async (id: string) => ...)`. */
  // deno-lint-ignore ban-types -- as below
  export function method<F extends Function>(options: MethodOptions & { workflow: true }, fn: F): Workflow<F>;
  /** Gives an exported function options: `export const add = method({ idempotent: true }, async (a: number) => ...)`. */
  // deno-lint-ignore ban-types -- a function type with parameters would give its `any` to those that have no annotation
  export function method<F extends Function>(options: MethodOptions, fn: F): F;

  /** A key of calls, runs or signals. The number 5 and the text "5" are one key. */
  export type Key = string | number | bigint;

  /** The state of a workflow's run. A waiting run sleeps, waits for a signal, or waits for the next attempt of a step. */
  export type RunState = "running" | "waiting" | "done" | "failed" | "cancelled";

  /** A method with `workflow: true`. */
  export interface Workflow<F> {
    /** Starts a run, unless its key has one. Returns the run's state once the start is on the copies. */
    (...args: F extends (...args: infer Args) => unknown ? Args : never): Promise<RunState>;
    /** The state of a key's run. Rejects with NOT_FOUND if there is none. */
    readonly state: (key: Key) => Promise<RunState>;
    /** Waits for the end of a key's run, and returns its result. Rejects with the run's error, CANCELLED or NOT_FOUND. */
    readonly result: (key: Key) => Promise<ResultOf<F>>;
  }

  /**
   * Runs `fn` as a step of the current workflow, and stores its result. A run that goes on later gets the stored result
   * instead. `once` is the same in every attempt, so pass it on as the idempotency key. `signal` aborts at the timeout.
   */
  export function step<T>(name: string, fn: (once: string, signal: AbortSignal) => T): Promise<Awaited<T>>;

  /** Pauses the current workflow for a duration such as "3d" or milliseconds, or until a time. `name` is as for a step. */
  export function sleep(name: string, until: string | number | Date): Promise<void>;

  /** A message to the run of a key. */
  export interface Signal<T> {
    /** Sends the signal, and resolves when it is on the copies. It is kept until the key's run waits for it. */
    readonly send: (key: Key, value: T) => Promise<void>;
    /** Waits in a workflow for the next signal to its key. Rejects with DEADLINE_EXCEEDED after a timeout such as "3d". */
    wait(timeout?: string | number | Date): Promise<T>;
  }

  /** Declares a signal: `const confirmed = signal<void>("confirmed")`. */
  export function signal<T = void>(name: string): Signal<T>;

  /** Returns the database of the current call's key. An exported one is never a method. */
  export interface KeyedDatabase {
    // @ts-ignore: A Node project lacks Bun's types, and would fail to compile even if it only calls services.
    (): import("bun:sqlite").Database;
  }

  /**
   * Declares one SQLite database for each key of the methods with `shardBy`. A key's database gets the `migrations` that it
   * lacks when it is opened, so only append to the list.
   */
  export function keyedDatabase(migrations: readonly string[]): KeyedDatabase;

  /** Declares a macro, which `@expand SERVICE.NAME` applies to a type: `export const stamped = macro(() => ({ ... }))`. */
  export function macro(fn: Macro): Macro;

  /** A method that receives a type, and returns properties to add and files to write. */
  export interface Macro {
    (input: MacroInput): MacroAnswer | Promise<MacroAnswer>;
    readonly __cellMacro?: true;
  }

  /** The one argument of a macro. */
  export interface MacroInput {
    /** The name of the tagged type. */
    name: string;
    /** The tagged type, with the properties that earlier macros added. */
    type: Extract<SchemaType, { kind: "object" }>;
    /** The named types that `type` refers to, and the tagged type itself with its description. */
    types: { [name: string]: SchemaDefinition };
    /** The `name=text` pairs of the tag: `@expand audit.pydantic out=models/order.py`. */
    options: { [name: string]: string };
  }

  /** The result of a macro. */
  export interface MacroAnswer {
    /** Properties to add, by name, each as the text of a TypeScript type: `{ changedAt: "Date" }`. */
    properties?: { [name: string]: string };
    /** The texts of files to write, by path below the project's folder. */
    files?: { [path: string]: string };
  }

  /** A named type or a property, with its comment. */
  export interface SchemaDefinition {
    type: SchemaType;
    doc?: string;
    title?: string;
    deprecated?: string;
    default?: string;
    examples?: string[];
  }

  /** A type as `cell describe --json` prints it. Bounds are inclusive; `checks` holds further constraints. */
  export type SchemaType =
    | { kind: "unknown" }
    | { kind: "null" }
    | { kind: "undefined" }
    | { kind: "boolean" }
    | { kind: "date" }
    | ({ kind: "number"; format?: "f32" } & SchemaRange<number>)
    | ({ kind: "integer"; format: "i8" | "u8" | "i16" | "u16" | "i32" | "u32" } & SchemaRange<number>)
    | ({ kind: "bigint"; format?: "i64" | "u64" } & SchemaRange<string>)
    | { kind: "string"; pattern?: string; minLength?: number; maxLength?: number; checks?: SchemaTextChecks }
    | { kind: "bytes"; minLength?: number; maxLength?: number; checks?: { minLength?: number; maxLength?: number } }
    | { kind: "literal"; value: string | number | boolean }
    | { kind: "bigintLiteral"; value: string }
    | ({ kind: "array"; items: SchemaType } & SchemaCount)
    | ({ kind: "set"; items: SchemaType } & SchemaCount)
    | ({ kind: "map"; key: SchemaType; value: SchemaType } & SchemaCount)
    | { kind: "tuple"; items: { type: SchemaType; optional?: true }[]; rest?: SchemaType }
    | {
      kind: "object";
      properties: { [name: string]: SchemaDefinition & { optional?: true } };
      /** The value type of an index signature. */
      index?: SchemaType;
      checks?: { minProperties?: number; maxProperties?: number; propertyNames?: SchemaTextChecks };
    }
    | { kind: "union"; members: SchemaType[] }
    /** A name in `MacroInput.types`. */
    | { kind: "ref"; name: string };

  /** The constraints of a number; those of a bigint are decimal strings. */
  export interface SchemaRange<T> {
    minimum?: T;
    maximum?: T;
    checks?: { minimum?: T; maximum?: T; exclusiveMinimum?: T; exclusiveMaximum?: T; multipleOf?: T };
  }

  /** The constraints of an array, a set or a map. */
  export interface SchemaCount {
    minItems?: number;
    maxItems?: number;
    checks?: { minItems?: number; maxItems?: number; uniqueItems?: true };
  }

  /** Further constraints of a string. */
  export interface SchemaTextChecks {
    minLength?: number;
    maxLength?: number;
    patterns?: string[];
    format?: string;
  }

  /** The receipt for an event that is on disk. */
  export interface Published {
    readonly id: string;
    /** How many handlers will get the event. With 0 it is not stored. */
    readonly handlers: number;
  }

  /**
   * When an event is due: `after` a duration such as "10m" or milliseconds, or `at` a time. With a `key`, it replaces the event
   * of the same name and key that still waits.
   */
  export type LaterOptions = ({ after: string | number; at?: never } | { at: Date; after?: never }) & {
    key?: string | number | bigint;
  };

  /** Publishes one event. Rejects with INVALID_ARGUMENT for a wrong type, and RESOURCE_EXHAUSTED if the queue is full. */
  export interface Publisher<T> {
    (event: T): Promise<Published>;
    /** Stores the event now, and delivers it when it is due: within a year. */
    later(event: T, options: LaterOptions): Promise<Published>;
    /** The event's name. */
    readonly event: string;
  }

  /** Declares an event: `const placed = event<Order>("order-placed"); await placed(order)`. A publisher is never a method. */
  export function event<T = unknown>(name: string): Publisher<T>;

  /**
   * Resolves when all writes so far are on the copies of `[cell.data]`. Answers, calls and events wait for that by themselves:
   * await it before other output, such as a `fetch`. Rejects with UNAVAILABLE if the writes may not last. Without the table, and
   * under `cell run` and `cell test`, it resolves at once.
   */
  export function durable(): Promise<void>;

  /**
   * Runs `fn` without the current call's deadline and cancellation, and returns its result. Use it for a promise that
   * several callers share: `rates ??= detached(() => loadRates())`.
   */
  export function detached<T>(fn: () => T): T;

  /** Decorates a method or a function-valued field of the default class, with or without `experimentalDecorators`. */
  export type HandlerDecorator = (target: unknown, context: unknown, descriptor?: unknown) => void;

  /** The options `on` and any others, as a decorator: `@EventHandler("order-placed", { retries: 3 })`. */
  export function EventHandler(event: string, options?: Omit<MethodOptions, "on">): HandlerDecorator;

  /** The options `shardBy` and `only`, as a decorator: `@ShardBy("region", "eu", "us")`, `@ShardBy("total", { ranges: [100] })`. */
  export function ShardBy(
    field: string,
    ...only: (string | number | bigint | Pick<MethodOptions, "only" | "ranges" | "order">)[]
  ): HandlerDecorator;

  /** The fields of `@ResourceRequirements`. */
  export interface Requirements
    extends Needs, Pick<MethodOptions, "priority" | "expectedMs" | "timeoutMs" | "maxConcurrency"> {
    /** Another spelling of `timeoutMs`. */
    timeout?: number;
  }

  /** The option `needs` and the limits of a handler, as a decorator. */
  export function ResourceRequirements(requirements: Requirements): HandlerDecorator;

  /** The event that a handler was called for. */
  export interface EventContext {
    /** The event's id, which is the same in every attempt, and so detects a repeated delivery. */
    readonly id: string;
    /** The number of this delivery attempt, starting at 1. */
    readonly attempt: number;
    /** Epoch milliseconds, by the clock of the publisher's node. For a delayed event, when it became due. */
    readonly publishedAt: number;
    /** For a method with `cron`: the time that this run is for, in epoch milliseconds, however late it starts. */
    readonly scheduledAt?: number;
  }

  /** The HTTP request that a method was called for. */
  export interface RequestContext {
    readonly method: string;
    /** The URL's path, without the query. */
    readonly path: string;
    readonly headers: Headers;
    /**
     * The client's IP address, as the caller states it. With `allow = ["gateway"]` no other service can state one. Behind a
     * proxy, the gateway needs `trusted_proxies` to know it.
     */
    readonly address: string;
  }

  /** The call that is being answered. */
  export interface CallContext {
    /** Epoch milliseconds after which nobody waits for the answer; undefined without a deadline. */
    readonly deadline: number | undefined;
    /** Milliseconds left until the deadline; Infinity without one. */
    remainingMs(): number;
    /** Aborts when the caller cancels or goes away, and at the deadline. */
    readonly signal: AbortSignal;
    /** The caller's identity. */
    readonly caller: {
      /**
       * The calling service's name; undefined for the command line and scripts. A caller on another node proves the name
       * with its certificate; the kernel identifies a sandboxed caller. Any other local caller only claims it, and runs as this
       * user or as root.
       */
      readonly service: string | undefined;
      /** The calling process, if it is on this machine. */
      readonly pid: number | undefined;
      /** The caller's user id, if it is on this machine. */
      readonly uid: number | undefined;
      /** The id of the calling node, if it is another one. */
      readonly node: string | undefined;
    };
    /** W3C trace context (`traceparent`) of this call; nested calls continue it. */
    readonly trace: string;
    readonly service: string;
    readonly method: string;
    /** The event that is being delivered; undefined in a direct call, even of a handler. */
    readonly event?: EventContext | undefined;
    /** The browser's request, if it came to the path `[cell.http] methods`. Nested calls do not inherit it. */
    readonly request?: RequestContext | undefined;
  }

  /** Returns the context of the current call. Throws FAILED_PRECONDITION outside of a call. */
  export function context(): CallContext;

  /** The options of `connect`. */
  export interface ConnectOptions {
    /** The deadline of every call. @default 30_000 */
    timeoutMs?: number;
    /**
     * The transport of the calls.
     *
     * - "auto": on this machine, a Unix socket and then shared memory where that works. To another node, the faster of
     *   QUIC and TLS, through that node's agent if necessary.
     * - "uds", "shm": only the socket, or only shared memory. Instances on other nodes are not called.
     * - "quic", "tls": over the network, even to an instance on this machine.
     *
     * If the chosen one does not work, connecting fails with FAILED_PRECONDITION, and the error says why.
     *
     * @default the environment variable CELL_TRANSPORT, else "auto"
     */
    transport?: "auto" | "uds" | "shm" | "quic" | "tls";
    /** Wins over `[cell.routing]` of the service and over `[cell.routing.NAME]` of the caller. */
    routing?: RoutingOptions;
  }

  /** How much a call matters to an overloaded service: low ones wait longest and are refused first. */
  export type Priority = "low" | "medium" | "high" | "critical";

  /** Which instance gets a call, and what happens when it fails. */
  export interface RoutingOptions {
    /** @default "adaptive" */
    strategy?:
      | "adaptive"
      | "round-robin"
      | "random"
      | "weighted"
      | "least-connections"
      | "least-loaded"
      | "fastest"
      | "geographic"
      | "consistent-hash";
    /** For "consistent-hash": the parameter or field that is a call's key, such as "user.id". @default the first argument */
    key?: string;
    /** The most attempts of a call, from 1 (no retries) to 3. @default 3 */
    attempts?: number;
    /** Whether a slow idempotent call also goes to a second instance. @default true */
    hedge?: boolean;
    /** The priority of calls that inherit none. @default "medium" */
    priority?: Priority;
    /** How many instances this client connects to. @default 16; 256 for round-robin, random and weighted */
    subset?: number;
    /** For tests of callers: calls wait this long before they are sent. @default 0 */
    injectDelayMs?: number;
    /** The share of calls that wait, from 0 to 1. @default 1 */
    injectDelayShare?: number;
    /** For tests of callers: calls fail with this code and are not sent. */
    injectError?: Code;
    /** The share of calls that fail, from 0 to 1. @default 1 */
    injectErrorShare?: number;
  }

  /** Where a client sends its calls: what `cell route --json` prints, for this client. */
  export interface Route {
    readonly strategy: string;
    /** The instances that the client is connected to. */
    readonly instances: readonly {
      readonly instance: string;
      readonly transport: string;
      /** The expected latency of the next call; null before a call was timed. */
      readonly latencyMs: number | null;
      /** Calls in flight: this client's, and those of all callers. */
      readonly inFlight: number;
      readonly load: number;
      readonly health: "up" | "degraded" | "down";
      readonly breaker: "closed" | "open" | "half-open";
      /** Epoch milliseconds, while the breaker is open. */
      readonly ejectedUntil: number | null;
      readonly weight: number;
      readonly picks: number;
      /** The instance's share of all picks, from 0 to 1. */
      readonly share: number;
      readonly failures: number;
      readonly refusals: number;
    }[];
    readonly counters: {
      readonly calls: number;
      readonly retries: number;
      readonly retriesDenied: number;
      readonly hedges: number;
      readonly hedgesWon: number;
    };
    /** The latency percentiles of each method. */
    readonly methods: {
      readonly [name: string]: { readonly p50Micros: number; readonly p95Micros: number; readonly p99Micros: number };
    };
  }

  /** Options for one call, which override those of the client. */
  export interface CallOptions {
    timeoutMs?: number;
    signal?: AbortSignal;
    /** @default that of the call that is being answered, else the client's */
    priority?: Priority;
    /** For the strategy "consistent-hash": the call's key, in place of the one in its arguments. */
    key?: string;
    /** The most attempts of a call, from 1 (no retries) to 3. */
    attempts?: number;
    /** With false, a slow call goes to no second instance. */
    hedge?: boolean;
  }

  /** A client of a service whose name is only known at run time. Methods are called by name. */
  export interface Client {
    readonly service: string;
    /**
     * The current transport, which can change; undefined without a connection. "relay" is TLS through a node's agent, and
     * "mixed" means that the connections to several instances differ.
     */
    readonly transport: "uds" | "shm" | "quic" | "tls" | "relay" | "mixed" | undefined;
    /** Calls a method that takes and returns single values. */
    call<T = unknown>(method: string, args?: readonly unknown[], options?: CallOptions): Promise<T>;
    /**
     * Like `call`, but blocks until the answer arrives, which saves a promise in a hot loop. It throws FAILED_PRECONDITION
     * unless the connection is in shared memory, so connect with `transport: "shm"`.
     *
     * Meanwhile this process does nothing else, and keeps one core busy. A method that calls back into it would wait until
     * the deadline. The call is never retried: after an error use `call`, which connects again.
     */
    callSync<T = unknown>(method: string, args?: readonly unknown[], options?: { timeoutMs?: number }): T;
    /** Calls a method that returns a stream. */
    stream<T = unknown>(
      method: string,
      args?: readonly unknown[],
      options?: CallOptions,
    ): AsyncGenerator<T, void, void>;
    /** The instances as this client sees them, and its counters. */
    route(): Route;
    /** The methods that the service has now. */
    methods(): Promise<string[]>;
    close(): Promise<void>;
  }

  /** The functions of a service's module, or those of its default-exported class. */
  type MethodsOf<Module> = Module extends { default: new () => infer Instance } ? Instance & Omit<Module, "default">
    : Module;
  type Returning<Methods, Result> = {
    [Name in keyof Methods]: Methods[Name] extends (...args: never[]) => Result ? Name : never;
  }[keyof Methods];
  type Streaming<Methods> = Returning<Methods, AsyncIterable<unknown> | Generator | Promise<AsyncIterable<unknown>>>;
  type Single<Methods> = Exclude<Returning<Methods, unknown>, Streaming<Methods>>;
  type ResultOf<Method> = Method extends (...args: never[]) => infer Result ? Awaited<Result> : never;
  type ItemOf<Method> = ResultOf<Method> extends AsyncIterable<infer Item> | Iterable<infer Item> ? Item : never;
  /** The arguments and the options of a call. A method that needs no arguments may be called without the list. */
  type CallOf<Method, Options> = Method extends (...args: infer Args) => unknown
    ? [] extends Args ? [args?: Readonly<Args>, options?: Options] : [args: Readonly<Args>, options?: Options]
    : never;

  /** A `Client` that knows the names, the arguments and the results of the methods. */
  export interface TypedClient<Methods> extends Omit<Client, "call" | "callSync" | "stream"> {
    call<Name extends Single<Methods>>(
      method: Name,
      ...call: CallOf<Methods[Name], CallOptions>
    ): Promise<ResultOf<Methods[Name]>>;
    callSync<Name extends Single<Methods>>(
      method: Name,
      ...call: CallOf<Methods[Name], { timeoutMs?: number }>
    ): ResultOf<Methods[Name]>;
    stream<Name extends Streaming<Methods>>(
      method: Name,
      ...call: CallOf<Methods[Name], CallOptions>
    ): AsyncGenerator<ItemOf<Methods[Name]>, void, void>;
  }

  /** The client of a service whose module has this type. */
  export type ClientOf<Module> = unknown extends Module ? Client : TypedClient<MethodsOf<Module>>;

  /** Connects to a service by name. With the type of its file, calls are typed: `connect<typeof import("./a.ts")>("a")`. */
  export function connect<Module = unknown>(name: string, options?: ConnectOptions): Promise<ClientOf<Module>>;
}
