/** The part of the npm module that a generated TypeScript client holds. `lib/codegen/typescript/runtime` declares it there. */
import { CellError, notStartedError } from "../../lib/base/mod.ts";
import type { RemoteCallOptions, ServiceClient } from "../../lib/rpc/routing/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { openPortably } from "../../lib/service/mod.ts";

export { CellError };

interface ClientOptions {
  readonly service?: string;
  readonly home?: string;
  readonly timeoutMs?: number;
}

/** A client that was compiled against a schema, given as JSON. It connects at its first call. */
export function open(schemaText: string, { service, home, timeoutMs }: ClientOptions): GeneratedRemote {
  const schema = JSON.parse(schemaText) as Schema;
  const options = { schema, ...(timeoutMs !== undefined && { timeoutMs }) };
  return new GeneratedRemote(openPortably(service ?? schema.name, options, home));
}

/** Calls of a closed client are CANCELLED, as in the generated clients of all other languages. */
class GeneratedRemote {
  #isClosed = false;

  constructor(private readonly client: ServiceClient) {}

  connect(): Promise<void> {
    return this.#isClosed ? Promise.reject(this.#closed()) : this.client.connect();
  }

  call(method: string, args: unknown[], options?: RemoteCallOptions): Promise<unknown> {
    return this.#isClosed ? Promise.reject(this.#closed()) : this.client.call(method, args, options);
  }

  stream(method: string, args: unknown[], options?: RemoteCallOptions): AsyncGenerator<unknown, void, void> {
    if (this.#isClosed) throw this.#closed();
    return this.client.stream(method, args, options);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.client.close();
  }

  #closed(): CellError {
    const message = `calling ${this.client.service}: this client is closed`;
    return notStartedError("CANCELLED", message);
  }
}
