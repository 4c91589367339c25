/** Mocks for the tests of services. `cell test` resolves the import, and so does the npm package. */
declare module "cell/test" {
  import type { CallContext, EventContext, Publisher, RequestContext } from "cell";

  /** The services whose types are known, by name. `cell check` adds each one that it records. */
  // deno-lint-ignore no-empty-interface
  export interface Services {}

  /** Mock implementations of any of a service's methods, each with the signature that it has in the service. */
  export type Handlers<Service> = {
    [Name in keyof Service]?: Service[Name] extends (...args: infer Args) => infer Result ? (
        ...args: Args
      ) => Result extends AsyncIterable<infer Item> ? AsyncIterable<Item> | Iterable<Item>
        : Awaited<Result> | Promise<Awaited<Result>>
      : never;
  };

  /** A mocked service. With `using`, the mock ends with its scope. */
  export interface Mock {
    /** The calls that the mock has received, in order. */
    readonly calls: readonly { readonly method: string; readonly args: readonly unknown[] }[];
    /** Ends the mock: calls go to the mock before it, or to the service itself. */
    restore(): void;
    [Symbol.dispose](): void;
  }

  // deno-lint-ignore no-explicit-any -- the handlers of an unknown service may take anything
  type AnyService = { [method: string]: (...args: any[]) => unknown };

  /**
   * Mocks a service for "cell:NAME" and `connect`, also where they were imported before. A method without a handler
   * fails with UNIMPLEMENTED. Where `cell check` has recorded the service's schema, arguments and results are checked against it.
   */
  export function mock<Name extends string>(
    service: Name,
    handlers: Handlers<Name extends keyof Services ? Services[Name] : AnyService>,
  ): Mock;

  /** A mocked event. With `using`, the mock ends with its scope. */
  export interface EventMock<T> {
    /** Copies of the events that were published, in order. */
    readonly published: readonly T[];
    /** Ends the mock: events go to the mock before it, or to the agent. */
    restore(): void;
    [Symbol.dispose](): void;
  }

  /** Records the events of a name or a publisher instead of sending them to the agent. No handler gets them. */
  export function mockEvent<T = unknown>(event: string | Publisher<T>): EventMock<T>;

  /** The options of `mockClock`. */
  export interface ClockOptions {
    /** @default the real time */
    now?: Date | string | number;
    /** Methods with `cron`, which run as the clock passes their times. */
    schedules?: readonly (() => unknown)[];
  }

  /** A clock that only the test moves. `using` ends it with its scope. */
  export interface ClockMock {
    /**
     * Advances the clock by a duration such as "10m", or milliseconds, and lets each run go on until it waits. Rejects with
     * the error of a scheduled method.
     */
    advance(duration: string | number): Promise<void>;
    restore(): void;
    [Symbol.dispose](): void;
  }

  /**
   * Freezes `Date`; timers keep running. A delayed event then reaches its `mockEvent` only when it is due. Workflows begin
   * without any runs, and their sleeps, waits and retries follow this clock.
   */
  export function mockClock(options?: ClockOptions): ClockMock;

  /** The options of `withContext`. By default the call comes from the command line and has no deadline. */
  export interface ContextOptions {
    /** The caller's identity: `{ service: "shop" }`. */
    caller?: Partial<CallContext["caller"]>;
    /** The time until the deadline, at which `signal` aborts. */
    timeoutMs?: number;
    signal?: AbortSignal;
    service?: string;
    method?: string;
    /** Makes the call the delivery of an event: `{}` is a first attempt, `{ id: "a", attempt: 2 }` a repeated one. */
    event?: Partial<EventContext>;
    /** Makes the call that of a browser: `{ headers: { cookie: "session=1" } }`. */
    request?: Partial<Omit<RequestContext, "headers">> & { headers?: Record<string, string> };
  }

  /** Runs `action` as if it answered a call: inside it, `context()` returns these options, also after an await. */
  export function withContext<T>(options: ContextOptions, action: () => T): T;
}
