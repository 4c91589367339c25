import { answerWithin, LineQuota, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import type {
  AgentMethods,
  DataSummary,
  Domain,
  HistoryEntry,
  MachineUsage,
  Member,
  SiteRequests,
} from "../../service/agent_api/mod.ts";

/** The least time between two rounds of questions to one node, however many pages are open. */
const ASK_EVERY_MS = 5 * SECOND;
const ANSWER_MS_MAX = 3 * SECOND;
/** Older answers are from an earlier visit, and are not shown. */
const ANSWER_AGE_MS_MAX = 3 * ASK_EVERY_MS;
/** The history is asked for less often, because the node reads it from its disk. */
const HISTORY_EVERY_MS = 15 * SECOND;
/** The maximum number of history entries from one node, and on the page. */
export const ENTRIES_MAX = 100;

/** The answers of one node. Each is undefined if the node is away or not managed from here. */
export interface NodeInventory {
  readonly member: Member;
  readonly usage?: MachineUsage | undefined;
  readonly data?: readonly DataSummary[] | undefined;
  readonly domains?: readonly Domain[] | undefined;
  readonly requests?: readonly SiteRequests[] | undefined;
  readonly history?: readonly HistoryEntry[] | undefined;
}

/** The methods that the collector calls. */
export type InventoryAgent = Pick<AgentMethods, "usage" | "ownedData" | "publicNode" | "gatewayRequests" | "history">;

/** Asks the nodes for their slowly changing figures. It has no timer, so it costs nothing while no page is open. */
export class InventoryCollector {
  readonly #logQuota = new LineQuota(1, MINUTE);
  #nodes: readonly NodeInventory[] = [];
  #askedAtMs = -Infinity;
  #answeredAtMs = -Infinity;
  #historyAtMs = -Infinity;

  constructor(
    private readonly agentOf: (member: Member) => Promise<InventoryAgent | undefined>,
    private readonly log: (line: string) => void,
  ) {}

  /** The answers of the last round, as the same object until the next one; undefined if they are outdated. */
  nodes(nowMs: number): readonly NodeInventory[] | undefined {
    return nowMs - this.#answeredAtMs < ANSWER_AGE_MS_MAX ? this.#nodes : undefined;
  }

  /** Asks the members, if a round is due. Never throws. `nowMs` is monotonic. */
  async refresh(members: readonly Member[], nowMs: number): Promise<void> {
    if (nowMs - this.#askedAtMs < ASK_EVERY_MS) return;
    this.#askedAtMs = nowMs;
    const isHistoryDue = nowMs - this.#historyAtMs >= HISTORY_EVERY_MS;
    if (isHistoryDue) this.#historyAtMs = nowMs;
    const before = new Map(isHistoryDue ? [] : this.#nodes.map((node) => [node.member.id, node]));
    this.#nodes = await Promise.all(members.map((member) => this.#ask(member, before.get(member.id))));
    this.#answeredAtMs = nowMs;
  }

  /** Keeps the history of `before`, if that is given. */
  async #ask(member: Member, before: NodeInventory | undefined): Promise<NodeInventory> {
    const connecting = this.agentOf(member);
    const logFailure = (error: unknown): undefined => {
      if (toCellError(error).code === "PERMISSION_DENIED" || this.#logQuota.take(this.#askedAtMs) === undefined) return;
      this.log(`the dashboard lacks figures of ${member.name}: ${toCellError(error).message}`);
    };
    const ask = <T>(question: (agent: InventoryAgent) => Promise<T>): Promise<T | undefined> =>
      answerWithin(connecting.then((agent) => agent && question(agent)), ANSWER_MS_MAX).catch(logFailure);
    const [usage, data, domains, requests, history] = await Promise.all([
      ask((agent) => agent.usage()),
      ask((agent) => agent.ownedData()),
      ask(async (agent) => (await agent.publicNode())?.domains ?? []),
      ask((agent) => agent.gatewayRequests()),
      before ? before.history : ask((agent) => agent.history({ entriesMax: ENTRIES_MAX })),
    ]);
    return { member, usage, data, domains, requests, history };
  }
}
