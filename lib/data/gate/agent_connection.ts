import { join } from "node:path";
import { CellError, type Code, retryWithin, SECOND, toCellError } from "../../base/mod.ts";
import { localSecret, NUCLEUS, runDirectory } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { PROCESS_SCHEMA } from "../../service/agent_api/mod.ts";
import { dialLocal } from "../../shm/mod.ts";

/**
 * How long a worker may block while it waits for its writes to be replicated. It allows for a slow copy to leave the
 * in-sync set. A worker that blocks much longer misses its heartbeats and its lease.
 */
const BLOCKING_MS_MAX = 3 * SECOND;
/** The transient error codes, which mean that the agent is absent, stopping or frozen. */
const PASSING: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);

/**
 * The connection over which a worker's output gate asks the agent to replicate writes. It waits indefinitely for an
 * absent agent, since the worker exits anyway when its lease expires.
 */
export class AgentConnection {
  #client: RpcClient | undefined;
  #connecting: Promise<RpcClient> | undefined;

  constructor(private readonly service: string) {}

  /** Repeats an idempotent call until an agent answers. Throws that agent's error. */
  async call(method: string, args: readonly unknown[]): Promise<unknown> {
    return await retryWithin(
      Infinity,
      async () => await (this.#client ?? await this.connect()).call(method, args),
      (error) => PASSING.has(toCellError(error).code),
    );
  }

  /** Makes a blocking call. Throws UNAVAILABLE while the agent is absent, because connecting needs the event loop. */
  callSync(method: string, args: readonly unknown[]): void {
    const client = this.#client;
    if (client === undefined) throw new CellError("UNAVAILABLE", "callSync cannot wait for the agent to start");
    outsideCalls(() => client.callSync(method, args, { timeoutMs: BLOCKING_MS_MAX }));
  }

  /** Resolves when the agent is connected. A lost connection is reopened at once, because `callSync` cannot connect. */
  connect(): Promise<RpcClient> {
    return this.#connecting ??= outsideCalls(async () => {
      const client = await retryWithin(Infinity, () => this.#dial(), () => true);
      void client.closed.then(() => {
        this.#client = this.#connecting = undefined;
        void this.connect();
      });
      return this.#client = client;
    });
  }

  async #dial(): Promise<RpcClient> {
    const socket = join(runDirectory(), `${NUCLEUS}.sock`);
    const link = await dialLocal(socket, { transport: "shm", secret: localSecret }).catch(() => dialUnix(socket));
    const client = createClient(link, { schema: PROCESS_SCHEMA, service: NUCLEUS, callerService: this.service });
    // Load the agent's schema now, because `callSync` needs the method's index in it.
    await client.isStream("syncData").catch(() => link.close());
    if (client.draining) throw new CellError("UNAVAILABLE", "the agent does not answer");
    return client;
  }
}
