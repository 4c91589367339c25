import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  type CallsByNode,
  type InstanceLoad,
  type LoadSample,
  PROCESS_SCHEMA,
  type Registration,
  type RegistrationAnswer,
  type Sampling,
} from "../../service/agent_api/mod.ts";
import { assert, CellError, type Code, MS, SECOND, toCellError } from "../../base/mod.ts";
import { NUCLEUS, runDirectory } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import { SharedMemoryHeartbeats } from "./shared_memory_heartbeats.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/** An agent that takes longer to answer is as good as none until the next report. */
const ANSWER_MS_MAX = 5 * SECOND;
/** Until an agent says otherwise. */
const HEARTBEAT_MS = 5 * SECOND;
/** An agent that is away is looked for this often by a worker that must not begin without it. */
const POLL_MS = 20 * MS;
/** The agent is gone, going, or does not answer: no fault of what it was told. */
const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);

/**
 * An instance's connection to the agent. One connection and not a `RemoteService`: whoever is not there now is looked for
 * at the next report, and nothing is to be made again.
 */
export class AgentLink {
  /** How often the agent wants to hear. */
  heartbeatMs = HEARTBEAT_MS;
  /** Whether the agent wants reports for the autoscaler, and with which metric. */
  sampling: Sampling | undefined;
  #isSending = false;
  readonly #socket = join(runDirectory(), `${NUCLEUS}.sock`);
  readonly #startedAt = new Date();
  readonly #idle = new SharedMemoryHeartbeats();
  #client: RpcClient | undefined;
  #isRegistered = false;
  #isReporting = false;

  constructor(private readonly worker: WorkerArguments, private readonly species: string) {}

  /** Whether a report waits for its answer: there is one at a time. */
  get isReporting(): boolean {
    return this.#isReporting;
  }

  /**
   * Tells the agent the load, and who this is if it does not know. Nothing happens when nobody answers; throws what the
   * agent has against it.
   */
  async report(load: InstanceLoad): Promise<void> {
    assert(!this.#isReporting, "a report waits for its answer already");
    if (this.#isRegistered && this.#client?.draining === false && this.#idle.write(load)) return;
    this.#isReporting = true;
    try {
      const client = await this.#connect();
      if (client !== undefined) await this.#tell(client, load);
    } catch (thrown) {
      const error = toCellError(thrown);
      if (!ABSENT.has(error.code)) throw error;
      this.close();
    } finally {
      this.#isReporting = false;
    }
  }

  /** Sends a report for the autoscaler, unless one is on its way. A lost one is made up for by the next. */
  async send(sample: LoadSample, callers: CallsByNode): Promise<void> {
    if (!this.#isRegistered || this.#isSending) return;
    this.#isSending = true;
    await this.#client?.call("reportLoad", [this.worker.instance, process.pid, sample]).catch(() => {});
    // An older agent has no such method.
    if (callers.length > 0) await this.#client?.call("reportCallers", [this.worker.service, callers]).catch(() => {});
    this.#isSending = false;
  }

  /**
   * Resolves when the agent says that this instance may run the code of its service, however often the agent is replaced
   * meanwhile. Throws what the agent has against it.
   */
  async awaitTurn(): Promise<void> {
    await this.#callWithRetries("awaitTurn", Infinity);
  }

  /** Has the agent make the lock of a sandboxed instance; returns the machine's pid of this process. Throws like `#insist`. */
  async takeName(patienceMs: number): Promise<number> {
    return await this.#callWithRetries("takeName", patienceMs) as number;
  }

  /** Says who this is, so that the agent shows the socket of a sandboxed instance. Throws like `#insist`. */
  async register(): Promise<void> {
    await this.#callWithRetries("register", 0);
  }

  /** False also without an answer, and from an agent of an earlier version. */
  async mayFinish(): Promise<boolean> {
    const client = await this.#connect();
    return await client?.call("mayFinish", [this.worker.instance, process.pid]).catch(() => false) === true;
  }

  close(): void {
    void this.#client?.close();
    this.#client = undefined;
    this.#isRegistered = false;
  }

  /** Closes, and reports no more. */
  end(): void {
    this.close();
    this.#idle.release();
  }

  /** Throws what the agent has against the call, and UNAVAILABLE when none has answered within `patienceMs`. */
  async #callWithRetries(method: "awaitTurn" | "takeName" | "register", patienceMs: number): Promise<unknown> {
    for (const startedAt = performance.now();; await Bun.sleep(POLL_MS)) {
      const client = await this.#connect();
      try {
        if (client !== undefined) return await client.call(method, [this.#registration()]);
      } catch (thrown) {
        const error = toCellError(thrown);
        if (!ABSENT.has(error.code)) throw error;
        this.close();
      }
      if (performance.now() - startedAt >= patienceMs) {
        throw new CellError("UNAVAILABLE", `starting ${this.worker.instance}: the nucleus does not answer`);
      }
    }
  }

  async #connect(): Promise<RpcClient | undefined> {
    if (this.#client?.draining === true) this.close();
    if (this.#client !== undefined) return this.#client;
    if (!existsSync(this.#socket)) return undefined;
    try {
      const link = await dialUnix(this.#socket);
      const options = { schema: PROCESS_SCHEMA, callerService: this.worker.service, timeoutMs: ANSWER_MS_MAX };
      return this.#client = createClient(link, options);
    } catch {
      // A crashed agent's socket, or one that goes at this moment.
      return undefined;
    }
  }

  async #tell(client: RpcClient, load: InstanceLoad): Promise<void> {
    if (!this.#isRegistered) await this.#register(client);
    const heartbeat = { instance: this.worker.instance, pid: process.pid, load };
    try {
      await client.call("heartbeat", [heartbeat]);
      await this.#idle.onAnswered(load, (fd) => client.call("offerHeartbeatPage", [heartbeat.instance, fd]));
    } catch (error) {
      if (!(error instanceof CellError) || error.code !== "NOT_FOUND") throw error;
      await this.#register(client);
    }
  }

  async #register(client: RpcClient): Promise<void> {
    this.#idle.reset();
    const { heartbeatMs, sampling } = await client.call("register", [this.#registration()]) as RegistrationAnswer;
    this.sampling = sampling;
    this.#isRegistered = true;
    this.heartbeatMs = heartbeatMs;
  }

  #registration(): Registration {
    const { service, number, release } = this.worker;
    return { service, number, release, species: this.species, pid: process.pid, startedAt: this.#startedAt };
  }
}

/** The instance before this one has something that only one process can have: nothing of the service runs before its end. */
export async function awaitStartPermission(worker: WorkerArguments, species: string): Promise<void> {
  const agent = new AgentLink(worker, species);
  await agent.awaitTurn();
  agent.close();
}

/** Asks the agent whether this draining instance may go on with its calls. */
export async function mayFinish(worker: WorkerArguments): Promise<boolean> {
  const agent = new AgentLink(worker, "");
  const answer = await agent.mayFinish();
  agent.close();
  return answer;
}
