import { backoffMs, CellError, type Code, MS, retryWithin, toCellError } from "../../base/mod.ts";
import { localSecret, NUCLEUS, socketFile } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { PROCESS_SCHEMA } from "../../service/agent_api/mod.ts";
import { dialLocal } from "../../shm/mod.ts";

/** The transient error codes, which mean that the agent is absent, stopping or frozen. */
const PASSING: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);
/**
 * The pauses between the attempts to reach an absent agent. They grow, because the attempts of 200 workers would otherwise
 * take two cores, and the next agent could not start. `callSync` fails for up to `maxMs` after the agent is back.
 */
const REDIAL = { firstMs: 20 * MS, maxMs: 250 * MS };

/** Whether an error means that the agent did not answer, as opposed to refusing. */
export function isAgentAway(error: unknown): boolean {
  return PASSING.has(toCellError(error).code);
}

/**
 * The connection over which a worker's output gate asks the agent to replicate writes. It waits indefinitely for an
 * absent agent, since the worker either goes on alone (`WriteConfirmer`) or may not answer.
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
      isAgentAway,
    );
  }

  /** Makes a blocking call. Throws UNAVAILABLE while the agent is absent, because connecting needs the event loop. */
  callSync(method: string, args: readonly unknown[], timeoutMs: number): unknown {
    const client = this.#client;
    if (client === undefined) throw new CellError("UNAVAILABLE", "callSync cannot wait for the agent to start");
    return outsideCalls(() => client.callSync(method, args, { timeoutMs }));
  }

  /** Resolves when the agent is connected. A lost connection is reopened at once, because `callSync` cannot connect. */
  connect(): Promise<RpcClient> {
    return this.#connecting ??= outsideCalls(async () => {
      let failures = 0;
      const intervalMs = (): number => backoffMs(++failures, REDIAL.firstMs, REDIAL.maxMs);
      const client = await retryWithin(Infinity, () => this.#dial(), () => true, { intervalMs });
      void client.closed.then(() => {
        this.#client = this.#connecting = undefined;
        void this.connect();
      });
      return this.#client = client;
    });
  }

  async #dial(): Promise<RpcClient> {
    const socket = socketFile(NUCLEUS);
    const link = await dialLocal(socket, { transport: "shm", secret: localSecret }).catch(() => dialUnix(socket));
    const client = createClient(link, { schema: PROCESS_SCHEMA, service: NUCLEUS, callerService: this.service });
    // Load the agent's schema now, because `callSync` needs the method's index in it.
    await client.isStream("confirmWrites").catch(() => link.close());
    if (client.draining) throw new CellError("UNAVAILABLE", "the agent does not answer");
    return client;
  }
}
