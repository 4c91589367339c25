import { existsSync } from "node:fs";
import {
  type CallsByNode,
  type InstanceLoad,
  type LoadSample,
  PROCESS_SCHEMA,
  type Registration,
  type RegistrationAnswer,
  type RunSummary,
  type Sampling,
} from "../service/agent_api/mod.ts";
import { assert, CellError, type Code, holdsWithin, MINUTE, MS, SECOND, toCellError } from "../base/mod.ts";
import { NUCLEUS, socketFile } from "../host/home/mod.ts";
import { dialUnix } from "../net/mod.ts";
import { createClient, type RpcClient } from "../rpc/mod.ts";
import { SharedMemoryHeartbeats } from "./shared_memory_heartbeats.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/** The timeout for the agent's answers. After it, the agent counts as absent until the next report. */
const ANSWER_MS_MAX = 5 * SECOND;
/** The timeout for the answers that a start needs. Asking again would only add to the work of a slow agent. */
const START_CALL = { timeoutMs: 1 * MINUTE };
/** How long an overdue start waits for an absent agent, whose successor would adopt it. */
const RESTART_MS_MAX = 30 * SECOND;
const RETRY_MS = 20 * MS;
/** The heartbeat interval until the agent sets another. */
const HEARTBEAT_MS = 5 * SECOND;
/** The error codes that mean that the agent is absent, as opposed to rejecting the request. */
const ABSENT: ReadonlySet<Code> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"]);

/**
 * An instance's connection to the agent. It is a plain connection instead of a `RemoteService`, because reports need no
 * retries: the next report reconnects.
 */
export class AgentLink {
  /** The heartbeat interval that the agent has requested. */
  heartbeatMs = HEARTBEAT_MS;
  /** Whether the agent wants reports for the autoscaler, and with which metric. */
  sampling: Sampling | undefined;
  #isSending = false;
  readonly #socket = socketFile(NUCLEUS);
  readonly #startedAt = new Date();
  readonly #idle = new SharedMemoryHeartbeats();
  #client: RpcClient | undefined;
  #isRegistered = false;
  #isReporting = false;

  constructor(private readonly worker: WorkerArguments, private readonly species: string) {}

  /** Whether a report is in flight. Only one may be. */
  get isReporting(): boolean {
    return this.#isReporting;
  }

  /**
   * Sends a heartbeat, and registers first if necessary. Does nothing if the agent is absent; throws if the agent
   * rejects it.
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
    // A lost report only leaves these calls uncounted.
    if (callers.length > 0) await this.#client?.call("reportCallers", [this.worker.service, callers]).catch(() => {});
    this.#isSending = false;
  }

  /**
   * Resolves when the agent permits this instance to run its service's code, even across agent restarts. Throws if the
   * agent refuses.
   */
  async awaitTurn(): Promise<void> {
    await this.#callWithRetries("awaitTurn", Infinity);
  }

  /**
   * Has the agent take the lock of a sandboxed instance. Returns this process's pid outside the sandbox. Throws like
   * `#callWithRetries`.
   */
  async takeName(patienceMs: number): Promise<number> {
    return await this.#callWithRetries("takeName", patienceMs) as number;
  }

  /** Registers, so that the agent makes a sandboxed instance's socket visible. Throws like `#callWithRetries`. */
  async register(): Promise<void> {
    await this.#callWithRetries("register", 0);
  }

  /** Asks for the time until this instance's start times out. 0 if the agent stays absent. */
  async startLeftMs(): Promise<number> {
    const args = [this.worker.instance, process.pid];
    return await this.#callWithRetries("startLeftMs", RESTART_MS_MAX, args).catch(() => 0) as number;
  }

  /** Asks whether this draining instance may keep serving its calls. False if the agent is absent. */
  async mayFinish(): Promise<boolean> {
    const client = await this.#connect();
    return await client?.call("mayFinish", [this.worker.instance, process.pid]).catch(() => false) === true;
  }

  /** See `RunReportApi.reportLastRuns`. Does nothing if the agent is absent. */
  async reportLastRuns(summary: RunSummary): Promise<void> {
    const client = await this.#connect();
    await client?.call("reportLastRuns", [this.worker.instance, summary]).catch(() => {});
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

  /**
   * Calls the agent, retrying while it is absent. Throws the agent's error, or UNAVAILABLE after `patienceMs`. Only the
   * pauses between attempts count, so neither a slow agent nor a sleep of the machine uses the patience up.
   */
  async #callWithRetries(
    method: "awaitTurn" | "takeName" | "register" | "startLeftMs",
    patienceMs: number,
    args: unknown[] = [this.#registration()],
  ): Promise<unknown> {
    let answer: unknown;
    const isAnswered = async (): Promise<boolean> => {
      const client = await this.#connect();
      if (client === undefined) return false;
      try {
        answer = await client.call(method, args, START_CALL);
        return true;
      } catch (thrown) {
        const error = toCellError(thrown);
        if (!ABSENT.has(error.code)) throw error;
        this.close();
        return false;
      }
    };
    let leftMs = patienceMs;
    await holdsWithin(Infinity, async () => await isAnswered() || (leftMs -= RETRY_MS) < 0, { intervalMs: RETRY_MS });
    if (leftMs >= 0) return answer;
    throw new CellError("UNAVAILABLE", `starting ${this.worker.instance}: the nucleus does not answer`);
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
      // The agent has crashed or is exiting.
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
    const answer = await client.call("register", [this.#registration()], START_CALL);
    const { heartbeatMs, sampling } = answer as RegistrationAnswer;
    this.sampling = sampling;
    this.#isRegistered = true;
    this.heartbeatMs = heartbeatMs;
  }

  #registration(): Registration {
    const { service, number, release } = this.worker;
    return { service, number, release, species: this.species, pid: process.pid, startedAt: this.#startedAt };
  }
}

/** Waits until the previous instance, which holds an exclusive resource, has exited and the agent permits the start. */
export function awaitStartPermission(worker: WorkerArguments, species: string): Promise<void> {
  return askOnce(worker, species, (agent) => agent.awaitTurn());
}

/** Asks the agent for the time until the start of this instance times out. */
export function startLeftMs(worker: WorkerArguments): Promise<number> {
  return askOnce(worker, "", (agent) => agent.startLeftMs());
}

/** Asks the agent whether this draining instance may go on with its calls. */
export function mayFinish(worker: WorkerArguments): Promise<boolean> {
  return askOnce(worker, "", (agent) => agent.mayFinish());
}

function askOnce<T>(worker: WorkerArguments, species: string, ask: (agent: AgentLink) => Promise<T>): Promise<T> {
  const agent = new AgentLink(worker, species);
  return ask(agent).finally(() => agent.close());
}
