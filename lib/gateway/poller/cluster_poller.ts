import type {
  AgentMethods,
  KeptService,
  LogQuery,
  Member,
  ProcessReading,
  ProcessSpans,
  RemoteLogLine,
  SpanCursors,
} from "../../service/agent_api/mod.ts";
import { answerWithin, CellError, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { followLogs } from "../../host/logs/mod.ts";
import { readSpans } from "../../service/inspect/mod.ts";
import { distanceMs } from "../../vivaldi/mod.ts";
import type { ClusterView } from "../cluster/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import {
  askDeployed,
  type Deployed,
  type NodeReport,
  NOTHING_DEPLOYED,
  readHere,
  type ReportDetail,
} from "./node_report.ts";
import { type NodeFacts, NodeReportTracker, SILENT_MS } from "./node_report_tracker.ts";
import { PeerAgentConnection } from "./peer_agent_connection.ts";

/** The polling interval of every node while a dashboard is open. */
const WATCHED_MS = 1 * SECOND;
/**
 * The polling interval of this node while no dashboard is open. A killed process loses up to this much of its counts.
 */
const HERE_MS = 5 * SECOND;
/** The polling interval of other nodes while no dashboard is open: one point of the graphs. */
const THERE_MS = 10 * SECOND;
/**
 * The maximum number of polled nodes, each of which needs a connection. Further nodes are shown from gossip, without
 * metrics.
 */
export const POLLED_NODES_MAX = 64;
/** How long a poll of this node waits for the agent. */
const AGENT_MS_MAX = 1 * SECOND;
const AGENT_SILENT = "Its agent does not answer: cell logs nucleus";
const AGENT_ABSENT = "Its agent does not run, so nothing starts its instances again: cell up";

/** Called with every report of this node. `ended` has the final readings of exited processes. */
export type ReportListener = (report: NodeReport, ended: readonly ProcessReading[], nowMs: number) => void;

/** A node whose spans can be read. */
export interface SpanSource {
  readonly id: string;
  readonly name: string;
  read(cursors: SpanCursors): Promise<ProcessSpans[]>;
}

interface Other {
  readonly remote: PeerAgentConnection;
  readonly tracker: NodeReportTracker;
  askedAtMs: number;
  isAsked: boolean;
}

/** Polls all nodes again and again until the gateway stops. */
export class ClusterPoller {
  /** The cluster's services. */
  kept: readonly KeptService[] = [];
  /** By node id, the estimated round trip from this node. */
  rttMs: ReadonlyMap<string, number> = new Map();
  readonly #here = new NodeReportTracker();
  readonly #others = new Map<string, Other>();
  readonly #listeners: ReportListener[] = [];
  readonly #wake = new Notifier();
  #members: readonly Member[] = [];
  #watchers = 0;
  #hadAgent = false;
  /** Since when this node's agent has not answered. */
  #agentAwayAtMs: number | undefined;
  #polling: Promise<NodeReport> | undefined;
  #nextPoll: Promise<NodeReport> | undefined;

  constructor(private readonly view: ClusterView, private readonly stopping: AbortSignal) {}

  onReport(listener: ReportListener): void {
    this.#listeners.push(listener);
  }

  begin(): void {
    void this.#run();
  }

  /** Polls every node each second until the result is disposed of. */
  watch(): Disposable {
    if (this.#watchers++ === 0) this.#wake.notify();
    return { [Symbol.dispose]: () => void this.#watchers-- };
  }

  /** Every member, sorted by name. */
  nodes(): NodeFacts[] {
    const nowMs = performance.now();
    // Prefer the polled members, because the cluster view updates `sinceMs` only when a member's state changes.
    const fresh = new Map(this.#members.map((member) => [`${member.id} ${member.state}`, member]));
    return this.view.state.members.map((member) => {
      const tracker = member.isSelf ? this.#here : this.#others.get(member.id)?.tracker ?? new NodeReportTracker();
      return tracker.facts(fresh.get(`${member.id} ${member.state}`) ?? member, nowMs);
    });
  }

  /**
   * Returns a report of this node from a poll that starts after this call. Concurrent callers share polls, so they
   * cause at most two.
   */
  pollHere(detail: ReportDetail = "full"): Promise<NodeReport> {
    if (this.#polling === undefined) {
      return this.#polling = this.#pollHere(detail).finally(() => this.#polling = undefined);
    }
    return this.#nextPoll ??= this.#polling.catch(() => {}).then(() => {
      this.#nextPoll = undefined;
      return this.#polling ?? this.pollHere();
    });
  }

  /** Follows the log of a service on one node until `signal` aborts. */
  logs({ id, name, isSelf }: Member, query: LogQuery, signal: AbortSignal): AsyncIterable<RemoteLogLine> {
    const { service, last, since } = query;
    if (isSelf) return followLogs(service, { last, signal, ...(since !== undefined && { sinceMs: since.getTime() }) });
    const other = this.#others.get(id);
    if (other === undefined) throw new CellError("UNAVAILABLE", `node ${name} is not polled by this gateway`);
    return other.remote.logs(query, signal);
  }

  /** The agent of a node, over the poller's connection; undefined if the node has failed or is not polled. */
  async agentOf({ id, isSelf, state }: Member): Promise<AgentMethods | undefined> {
    if (isSelf) return this.view.agent;
    return state === "failed" ? undefined : await this.#others.get(id)?.remote.connect();
  }

  /** This node, and the polled nodes that have not failed. */
  spanSources(): SpanSource[] {
    return this.view.state.members.flatMap(({ id, name, isSelf, state }): SpanSource[] => {
      if (isSelf) return [{ id, name, read: readSpans }];
      const remote = this.#others.get(id)?.remote;
      return remote === undefined || state === "failed" ? [] : [{ id, name, read: (cursors) => remote.spans(cursors) }];
    });
  }

  async #run(): Promise<void> {
    let hereAtMs = -Infinity;
    while (!this.stopping.aborted) {
      const seen = this.#wake.count;
      const nowMs = performance.now();
      const isWatched = this.#watchers > 0;
      // Allow half a tick of tolerance, because timers fire a little early or late.
      const isDue = (atMs: number, everyMs: number) =>
        nowMs - atMs > (isWatched ? WATCHED_MS : everyMs) - WATCHED_MS / 2;
      if (isDue(hereAtMs, HERE_MS)) {
        hereAtMs = nowMs;
        this.#here.onAsked(nowMs);
        const detail = isWatched ? "full" : "counts";
        this.pollHere(detail).catch((error: unknown) => this.#here.onError(toCellError(error)));
      }
      for (const other of this.#reachable()) {
        if (!other.isAsked && isDue(other.askedAtMs, THERE_MS)) void this.#pollThere(other, nowMs);
      }
      await this.#wake.after(seen, this.stopping, isWatched ? WATCHED_MS : HERE_MS);
    }
    for (const { remote } of this.#others.values()) remote.close();
  }

  /**
   * Updates the table of other nodes, and returns those to poll. A failed node stays in the table, because its last
   * report shows what ran on it.
   */
  #reachable(): Other[] {
    const members = this.view.state.members.filter(({ isSelf, state }) => !isSelf && state !== "left");
    for (const [id, { remote }] of this.#others) {
      const member = members.find((one) => one.id === id);
      if (member === undefined || member.state === "failed") remote.close();
      if (member === undefined) this.#others.delete(id);
    }
    return members.filter(({ state }) => state !== "failed").flatMap(({ id }) => {
      if (!this.#others.has(id) && this.#others.size < POLLED_NODES_MAX) {
        const tracker = new NodeReportTracker();
        this.#others.set(id, { remote: new PeerAgentConnection(id), tracker, askedAtMs: -Infinity, isAsked: false });
      }
      return this.#others.get(id) ?? [];
    });
  }

  /** Always asks for a full report, because a dashboard's first frame does not wait for other nodes. */
  async #pollThere(other: Other, nowMs: number): Promise<void> {
    other.isAsked = true;
    other.askedAtMs = nowMs;
    other.tracker.onAsked(nowMs);
    try {
      other.tracker.onReport(await other.remote.report(), [], performance.now());
    } catch (error) {
      other.tracker.onError(toCellError(error));
    } finally {
      other.isAsked = false;
    }
  }

  async #pollHere(detail: ReportDetail): Promise<NodeReport> {
    const asked = answerWithin(this.#askAgent(detail).catch(() => undefined), AGENT_MS_MAX);
    const { live, ended } = await readHere();
    const nowMs = performance.now();
    const deployed = await asked;
    const { hasAgent } = this.view.state;
    // A missing agent is a problem only if the node has had one, since a node may use only `cell run`.
    this.#hadAgent ||= hasAgent || live.some(({ service, instance }) => instance !== service);
    this.#agentAwayAtMs = deployed === undefined && this.#hadAgent ? this.#agentAwayAtMs ?? nowMs : undefined;
    const isAway = nowMs - (this.#agentAwayAtMs ?? nowMs) >= SILENT_MS;
    // While the agent hangs or restarts, keep its last report.
    const { services, instances, findings } = deployed ?? (hasAgent ? this.#here.report : undefined) ??
      NOTHING_DEPLOYED;
    const away: KnownFinding = { code: "agent-silent", text: hasAgent ? AGENT_SILENT : AGENT_ABSENT };
    const report = { services, instances, findings: isAway ? [away] : findings, readings: live };
    this.#here.onReport(report, ended, nowMs);
    for (const listener of this.#listeners) listener(report, ended, nowMs);
    return report;
  }

  /** Asks the agent for its services and instances. Returns undefined while no agent is connected. */
  async #askAgent(detail: ReportDetail): Promise<Deployed | undefined> {
    const { agent, state } = this.view;
    if (!state.hasAgent) this.kept = [];
    if (agent === undefined) return undefined;
    if (detail === "counts") return await askDeployed(agent, detail);
    const [deployed] = await Promise.all([
      askDeployed(agent, detail),
      // A failure here leaves the last values, and must not cost the report.
      Promise.allSettled([
        agent.members().then((members) => this.#members = members),
        agent.fleet().then(({ services }) => this.kept = services),
        agent.coordinates().then(({ nodes }) => {
          const own = nodes.find(({ isSelf }) => isSelf)?.coordinate;
          const others = own === undefined ? [] : nodes.filter(({ isSelf }) => !isSelf);
          this.rttMs = new Map(
            others.map((node) => [node.nodeId, node.measuredMs ?? distanceMs(own!, node.coordinate)]),
          );
        }),
      ]),
    ]);
    return deployed;
  }
}
