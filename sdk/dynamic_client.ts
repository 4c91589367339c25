import type { CallOptions, Client, ClientOf, Route } from "cell";
import { CellError } from "../lib/base/mod.ts";
import type { RemoteService } from "../lib/rpc/routing/mod.ts";
import { isProxyMethod } from "../lib/service/proxy_protocol/mod.ts";

/** The methods of a service, or of its mock, that a client uses. */
export interface Callee
  extends
    Pick<RemoteService, "service" | "call" | "callSync" | "stream" | "isStream" | "transport" | "route" | "close"> {
  schema(): Promise<{ methods: object }>;
}

/** The client that `connect` gives. `Service` only says what its methods take and give. */
export function clientOf<Service>(callee: Callee): ClientOf<Service> {
  return new DynamicClient(callee) as Client as ClientOf<Service>;
}

type TransportInUse = NonNullable<Client["transport"]>;

/** A client whose methods are called by name: what they return is only known to whoever calls. */
class DynamicClient implements Client {
  constructor(private readonly remote: Callee) {}

  get service(): string {
    return this.remote.service;
  }

  get transport(): TransportInUse | undefined {
    const transport = this.remote.transport();
    // A service that is found by its name always runs in another process.
    return transport === "memory" ? undefined : transport;
  }

  call<T>(method: string, args: readonly unknown[] = [], options?: CallOptions): Promise<T> {
    if (!Array.isArray(args)) return Promise.reject(this.#noList("call", method));
    return this.remote.call(method, args, options) as Promise<T>;
  }

  callSync<T>(method: string, args: readonly unknown[] = [], options?: { timeoutMs?: number }): T {
    if (!Array.isArray(args)) throw this.#noList("callSync", method);
    return this.remote.callSync(method, args, options) as T;
  }

  stream<T>(method: string, args: readonly unknown[] = [], options: CallOptions = {}): AsyncGenerator<T, void, void> {
    if (!Array.isArray(args)) throw this.#noList("stream", method);
    return this.remote.stream(method, args, options) as AsyncGenerator<T, void, void>;
  }

  route(): Route {
    return this.remote.route();
  }

  async methods(): Promise<string[]> {
    return Object.keys((await this.remote.schema()).methods).filter((name) => !isProxyMethod(name));
  }

  close(): Promise<void> {
    return this.remote.close();
  }

  #noList(how: string, method: string): CellError {
    return new CellError(
      "INVALID_ARGUMENT",
      `calling ${this.service}.${method}: expected the arguments as a list: ${how}("${method}", [ARGUMENT, ...])`,
    );
  }
}
