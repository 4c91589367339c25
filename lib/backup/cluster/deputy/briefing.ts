import { NOT_REACHABLE, SECOND } from "../../../base/mod.ts";
import { Job } from "../../../data/backup/mod.ts";
import type { DeputyStatus } from "../../../service/agent_api/mod.ts";
import type { Writing, WritingNode } from "../writer/mod.ts";

/** The deputy's time of completeness is at most so much older than the writer's. */
const BRIEF_MS = 10 * SECOND;
const RETRY_MS_MAX = 10 * SECOND;

/** The writer's side: it sends its settings and its time of completeness to the deputy, again and again. */
export class Briefing {
  readonly #job = new Job(BRIEF_MS, RETRY_MS_MAX, () => this.#brief());
  #hasSettings = false;

  /** `deputy` is the id of a node. */
  constructor(private readonly node: WritingNode, private readonly writing: Writing, private readonly deputy: string) {}

  get status(): DeputyStatus {
    const member = this.node.fleet.view?.node(this.deputy);
    const { error } = this.#job;
    const waiting = `does not have the credentials yet${error === undefined ? "" : `: ${error.message}`}`;
    const problem = member?.isLive !== true ? `is ${NOT_REACHABLE}` : this.#hasSettings ? null : waiting;
    return { node: member?.name ?? this.deputy, isActing: false, problem };
  }

  /** Call it every few seconds. */
  tick(): void {
    this.#job.startIfDue();
  }

  async #brief(): Promise<void> {
    const { settings, completeness } = this.writing;
    const agent = this.node.cluster.networkFor("reaching the backup's deputy").remoteNodes.agentOf(this.deputy);
    await agent.briefBackupDeputy(JSON.stringify(settings), Math.floor(completeness.wholeAtMs ?? 0));
    this.#hasSettings = true;
  }
}
