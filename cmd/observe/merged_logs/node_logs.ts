import { answerWithin, CellError, pathTimeoutMs, SECOND, stagedName, toCellError } from "../../../lib/base/mod.ts";
import { currentStage } from "../../../lib/host/home/mod.ts";
import {
  ALL_SERVICES,
  findRequestLines,
  followLogs,
  LINES_MAX,
  loggedServices,
  type LogLine,
  readLogs,
} from "../../../lib/host/logs/mod.ts";
import type { Member } from "../../../lib/service/agent_api/mod.ts";
import { type AgentClient, ANSWER_MS_MAX, connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { remoteSession } from "../../remote/current_session.ts";
import { say } from "../../terminal/stderr.ts";
import { agentLines } from "./agent_lines.ts";
import type { NodeLine } from "./line_order.ts";
import { LogCursor } from "./log_cursor.ts";
import { isSelected, type LogSelection } from "./log_selection.ts";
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

  /** The last lines of each log. */
  async history(): Promise<NodeLine[]> {
    const logs: LogLine[][] = [];
    try {
      for (const service of await this.#inTime(this.#services())) logs.push(await this.#lastLines(service));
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
    if (isFiltered) return (await agent.status()).services.map(({ name }) => name).filter(isWanted);
    try {
      await Array.fromAsync(agent.logs({ service, last: 0, follow: false }));
      return [service];
    } catch (error) {
      if (toCellError(error).code === "NOT_FOUND") return [];
      throw error;
    }
  }

  async #lastLines(service: string): Promise<LogLine[]> {
    // Fetch at least one line even if none is to be shown, because the newest line sets the position from which the log
    // is followed.
    const last = Math.max(1, this.query.last);
    const stream = this.#open({ ...this.query, service, last, follow: false });
    const lines: LogLine[] = [];
    const reading = Array.fromAsync(stream, (line) => lines.push(line));
    // A long log does not time out as long as lines keep arriving.
    for (let count = 0; await answerWithin(reading, this.#answerMsMax) === undefined; count = lines.length) {
      if (lines.length === count) throw silence();
    }
    const cursor = new LogCursor(this.query.since?.getTime() ?? 0);
    for (const line of lines) cursor.advance(line);
    // If all fetched lines have the same millisecond, the line limit may have cut off earlier lines of it. Resume at
    // the next millisecond then.
    const isCut = lines.length === last && lines[0]!.time.getTime() === cursor.sinceMs;
    this.#cursors.set(service, isCut ? new LogCursor(cursor.sinceMs + 1) : cursor);
    return lines.filter((line) => isSelected(line, this.query));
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
  async *#open(query: LogSelection): AsyncGenerator<LogLine, void, void> {
    const wanted = { ...query, ...query.since && { sinceMs: query.since.getTime() } };
    try {
      if (!this.#hasFiles) yield* this.#agent === undefined ? [] : agentLines(await this.#agent, query);
      else if (query.request !== undefined) yield* findRequestLines(query.service, query.request);
      else yield* (query.follow ? followLogs : readLogs)(query.service, wanted);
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

function silence(): CellError {
  return new CellError("DEADLINE_EXCEEDED", `it has not answered for ${ANSWER_MS_MAX / SECOND} s`);
}
