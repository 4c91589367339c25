/** What tests of services import. `cell test` resolves it, and so does the npm package. */
declare module "cell/test" {
  import type { CallContext, EventContext, Publisher, RequestContext } from "cell";

  /** The services whose types are known, by name. `cell check` adds each one that it records. */
  // deno-lint-ignore no-empty-interface
  export interface Services {}

  /** What stands in for the methods of a service: any of them, each as it would be written in the service. */
  export type Handlers<Service> = {
    [Name in keyof Service]?: Service[Name] extends (...args: infer Args) => infer Result ? (
        ...args: Args
      ) => Result extends AsyncIterable<infer Item> ? AsyncIterable<Item> | Iterable<Item>
        : Awaited<Result> | Promise<Awaited<Result>>
      : never;
  };

  /** A service that is stood in for. `using` ends it with its scope. */
  export interface Mock {
    /** The calls that it has received, in order. */
    readonly calls: readonly { readonly method: string; readonly args: readonly unknown[] }[];
    /** Ends the mock: calls go to the mock before it, or to the service itself. */
    restore(): void;
    [Symbol.dispose](): void;
  }

  // deno-lint-ignore no-explicit-any -- the handlers of an unknown service may take anything
  type AnyService = { [method: string]: (...args: any[]) => unknown };

  /**
   * Stands in for a service, for "cell:NAME" and `connect`, also where they were imported before. A method without a handler
   * fails with UNIMPLEMENTED. Where `cell check` has recorded the service's schema, arguments and results are checked by it.
   */
  export function mock<Name extends string>(
    service: Name,
    handlers: Handlers<Name extends keyof Services ? Services[Name] : AnyService>,
  ): Mock;

  /** An event that is kept from the agent. `using` ends it with its scope. */
  export interface EventMock<T> {
    /** Copies of the events that were published, in order. */
    readonly published: readonly T[];
    /** Ends the mock: events go to the mock before it, or to the agent. */
    restore(): void;
    [Symbol.dispose](): void;
  }

  /** Takes the events of a name, or of a publisher, in place of the agent. No handler gets them. */
  export function mockEvent<T = unknown>(event: string | Publisher<T>): EventMock<T>;

  /** How a mocked clock begins. */
  export interface ClockOptions {
    /** @default the real time */
    now?: Date | string | number;
    /** Methods with `cron`, which run as the clock passes their times. */
    schedules?: readonly (() => unknown)[];
  }

  /** A clock that only the test moves. `using` ends it with its scope. */
  export interface ClockMock {
    /** Moves on by a duration such as "10m", or milliseconds. Rejects with the error of a scheduled method. */
    advance(duration: string | number): Promise<void>;
    restore(): void;
    [Symbol.dispose](): void;
  }

  /** Stops `Date`; timers go on. A delayed event then reaches its `mockEvent` only when it is due. */
  export function mockClock(options?: ClockOptions): ClockMock;

  /** How the call of a test differs from one that a shell makes without a deadline. */
  export interface ContextOptions {
    /** Who calls: `{ service: "shop" }`. */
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

  /** Runs `action` as if it answered a call: `context()` gives these options there, also after an await. */
  export function withContext<T>(options: ContextOptions, action: () => T): T;
}
