import type { LogQuery, ProcessSpans, RemoteLogLine, SpanCursors } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { answerWithin, CellError, SECOND } from "../../base/mod.ts";
import { decompressReport } from "../../service/inspect/mod.ts";
import type { NodeReport } from "./node_report.ts";

/** The timeout of a node's report. */
const REPORT_MS_MAX = 3 * SECOND;
/** The maximum number of logs followed on one node: half of an agent's 64, which leaves the rest to `cell logs`. */
const FOLLOWED_LOGS_MAX = 32;

/** The agent of another node, over one connection that is made again after a failure. */
export class PeerAgentConnection {
  #agent: Promise<AgentClient> | undefined;
  #followedLogs = 0;

  constructor(private readonly id: string) {}

  /** Fetches the node's report. Throws DEADLINE_EXCEEDED after `REPORT_MS_MAX`, and connection errors. */
  async report(): Promise<NodeReport> {
    try {
      const report = await answerWithin(this.#ask(), REPORT_MS_MAX);
      if (report !== undefined) return report;
      throw new CellError("DEADLINE_EXCEEDED", `no answer within ${REPORT_MS_MAX / SECOND} s`);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Follows a log until `signal` aborts. Throws RESOURCE_EXHAUSTED when too many are followed there. */
  async *logs(query: LogQuery, signal: AbortSignal): AsyncGenerator<RemoteLogLine, void, void> {
    const agent = await this.connect();
    if (signal.aborted) return;
    if (this.#followedLogs >= FOLLOWED_LOGS_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `${FOLLOWED_LOGS_MAX} logs are followed there already`);
    }
    const lines = agent.logs(query);
    const end = (): void => void lines.return().catch(() => {});
    signal.addEventListener("abort", end);
    this.#followedLogs++;
    try {
      yield* lines;
    } finally {
      this.#followedLogs--;
      signal.removeEventListener("abort", end);
    }
  }

  /** Fetches the node's spans. Throws connection errors. */
  async spans(cursors: SpanCursors): Promise<ProcessSpans[]> {
    return await (await this.connect()).spans(cursors);
  }

  close(): void {
    void this.#agent?.then((agent) => agent.close()).catch(() => {});
    this.#agent = undefined;
  }

  /** Returns the shared connection, which the caller must not close. */
  connect(): Promise<AgentClient> {
    return this.#agent ??= connectToAgent({ node: this.id, timeoutMs: REPORT_MS_MAX });
  }

  async #ask(): Promise<NodeReport> {
    const agent = await this.connect();
    const { status: { services }, ...results } = await decompressReport(await agent.compressedReport());
    return { services, ...results };
  }
}
