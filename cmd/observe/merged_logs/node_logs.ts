import {
  answerWithin,
  CellError,
  hasReason,
  pathTimeoutMs,
  SECOND,
  stagedName,
  toCellError,
} from "../../../lib/base/mod.ts";
import { currentStage } from "../../../lib/host/home/mod.ts";
import { ALL_SERVICES, isInstancesLog, LINES_MAX, loggedServices, type LogLine } from "../../../lib/host/logs/mod.ts";
import type { Member } from "../../../lib/service/agent_api/mod.ts";
import { type AgentClient, ANSWER_MS_MAX, connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { remoteSession } from "../../remote/current_session.ts";
import { say } from "../../terminal/stderr.ts";
import type { KeptLogs } from "./kept_logs.ts";
import type { NodeLine } from "./line_order.ts";
import { LogCursor } from "./log_cursor.ts";
import type { LogSelection } from "./log_selection.ts";
import { agentSource, filesSource, type Listeners, selectedLines } from "./log_source.ts";
import { reportGaps } from "../../command/incomplete_answer.ts";

/** A node whose logs are read. */
export type LogNode = Pick<Member, "id" | "name" | "isSelf" | "slowRttMs">;

/**
 * Reads one node's logs: from files for this node, and through the agent for another node. Failures are printed on
 * stderr.
 */
export class NodeLogs {
  /** Why the node's lines are missing at the moment. */
  failure: CellError | undefined;
  readonly #cursors = new Map<string, LogCursor>();
  readonly #followed = new Set<string>();
  #agent: Promise<AgentClient> | undefined;
  #isPolling = false;

  /** `sinceMs` is the time from which to follow a log that `history` has not read. */
  constructor(
    private readonly node: LogNode,
    private readonly query: LogSelection,
    private sinceMs: number,
    private readonly only?: readonly string[],
  ) {}

  /** The last lines of each log. `kept` learns where the logs begin. */
  async history(kept: KeptLogs): Promise<NodeLine[]> {
    const logs: LogLine[][] = [];
    try {
      for (const service of await this.#inTime(this.#services())) logs.push(await this.#lastLines(service, kept));
      this.sinceMs = this.query.since?.getTime() ?? 0;
    } catch (error) {
      this.#fail(error);
    }
    if (!this.query.follow) this.#disconnect();
    return logs.flat().map((line) => ({ ...line, node: this.node.name }));
  }

  /** Checks that the node answers, and follows each log that has no stream yet, or has lost it. */
  async poll(take: (line: NodeLine) => Promise<void>): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    try {
      for (const service of await this.#inTime(this.#services())) {
        if (!this.#followed.has(service)) void this.#follow(service, take);
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#isPolling = false;
  }

  async #services(): Promise<string[]> {
    const { service, request } = this.query;
    const stage = service === ALL_SERVICES && request === undefined ? currentStage() : undefined;
    const isFiltered = (stage ?? this.only) !== undefined;
    const isWanted = (name: string): boolean => this.only?.includes(name) ?? stagedName(name, stage) === name;
    if (this.#hasFiles) return isFiltered ? loggedServices().filter(isWanted) : [service];
    const agent = await (this.#agent ??= connectToAgent({ node: this.node.id, timeoutMs: ANSWER_MS_MAX }));
    if (request !== undefined) return [service];
    if (isFiltered) return (await servicesWithLogs(agent)).filter(isWanted);
    try {
      await Array.fromAsync(agent.logs({ service, last: 0, follow: false }));
      return [service];
    } catch (error) {
      if (toCellError(error).code === "NOT_FOUND") return [];
      throw error;
    }
  }

  async #lastLines(service: string, kept: KeptLogs): Promise<LogLine[]> {
    // Fetch at least one line even if none is to be shown, because the newest line sets the position from which the log
    // is followed.
    const last = Math.max(1, this.query.last);
    let progress = 0;
    const stream = this.#open({ ...this.query, service, last, follow: false }, { kept, onProgress: () => progress++ });
    const lines: LogLine[] = [];
    const reading = Array.fromAsync(stream, (line) => (progress++, lines.push(line)));
    // A long log or search does not time out as long as the node keeps answering.
    for (let count = 0; await answerWithin(reading, this.#answerMsMax) === undefined; count = progress) {
      if (progress === count) throw silence();
    }
    const cursor = new LogCursor(this.query.since?.getTime() ?? 0);
    for (const line of lines) cursor.advance(line);
    // If all fetched lines have the same millisecond, the line limit may have cut off earlier lines of it. Resume at
    // the next millisecond then.
    const isCut = lines.length === last && lines[0]!.time.getTime() === cursor.sinceMs;
    this.#cursors.set(service, isCut ? new LogCursor(cursor.sinceMs + 1) : cursor);
    return lines;
  }

  async #follow(service: string, take: (line: NodeLine) => Promise<void>): Promise<void> {
    const cursor = this.#cursors.get(service) ?? new LogCursor(this.sinceMs);
    this.#cursors.set(service, cursor);
    this.#followed.add(service);
    try {
      const stream = this.#open({ ...this.query, service, last: LINES_MAX, since: new Date(cursor.sinceMs) });
      for await (const line of cursor.unread(stream)) {
        if (this.failure !== undefined) say(`node ${this.node.name} answers again`);
        this.failure = undefined;
        await take({ ...line, node: this.node.name });
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#followed.delete(service);
  }

  /** Opens a stream of log lines. It is empty if the node has no such log. */
  async *#open(query: LogSelection, listeners?: Listeners): AsyncGenerator<LogLine, void, void> {
    const { name } = this.node;
    try {
      const source = this.#hasFiles ? filesSource(name) : this.#agent && agentSource(name, await this.#agent);
      if (source !== undefined) yield* selectedLines(source, query, listeners);
    } catch (error) {
      if (toCellError(error).code !== "NOT_FOUND") throw error;
    }
  }

  get #hasFiles(): boolean {
    return this.node.isSelf && remoteSession() === undefined;
  }

  get #answerMsMax(): number {
    return pathTimeoutMs(ANSWER_MS_MAX, "conversation", this.node.slowRttMs);
  }

  #inTime<T>(answer: Promise<T>): Promise<T> {
    return answerWithin(answer, this.#answerMsMax, () => {
      throw silence();
    });
  }

  #fail(thrown: unknown): void {
    const error = toCellError(thrown);
    const gap = `the lines of node ${this.node.name} are missing: ${error.message}`;
    // A follower fetches the missing lines when the node answers again.
    if (!this.query.follow) reportGaps([gap]);
    else if (this.failure === undefined) say(`note: ${gap}`);
    this.failure = error;
    this.#disconnect();
  }

  #disconnect(): void {
    // Ignore a failed connection here, since `#fail` has already reported it.
    void this.#agent?.then((agent) => agent.close()).catch(() => {});
    this.#agent = undefined;
  }
}

/** Returns the services that have a log on a node, also those that have moved away. An older agent names those that it has. */
async function servicesWithLogs(agent: AgentClient): Promise<string[]> {
  try {
    return (await agent.logNames()).filter(isInstancesLog);
  } catch (error) {
    if (!hasReason(error, "no-method")) throw error;
    return (await agent.status()).services.map(({ name }) => name);
  }
}

function silence(): CellError {
  return new CellError("DEADLINE_EXCEEDED", `it has not answered for ${ANSWER_MS_MAX / SECOND} s`);
}
