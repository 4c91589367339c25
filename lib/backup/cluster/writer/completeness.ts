import { join } from "node:path";
import { answerWithin, MINUTE, NOT_REACHABLE, SECOND, succeeds, toCellError } from "../../../base/mod.ts";
import { home, NUCLEUS, readJson, writeJson } from "../../../host/home/mod.ts";
import type { FolderProgress } from "../../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../../service/findings/mod.ts";
import { otherWriterWithEvents } from "../node_events.ts";
import type { ClusterFacts, SavedService } from "../place/mod.ts";
import { readProgress } from "./peer_progress.ts";
import type { Survey } from "./survey.ts";
import type { SurveyedNode } from "./surveyed_node.ts";

const FORMAT = 1;
const ANSWER_MS_MAX = 2 * SECOND;
/** Without a question from a command, the nodes are asked at this interval. */
const REVIEW_MS = 30 * SECOND;
/** Code and secrets that have not arrived within this time fail the cluster's health. */
const AWAITED_MS_MAX = MINUTE;
/** While the time advances, it is stored at this interval. */
const STORE_MS = 10 * MINUTE;

/** The progress of a folder, with the name of its node. */
export type NodeProgress = FolderProgress & { node: string };

/** The progress of the writer's own part. */
export interface HomeProgress {
  /** See `BackupWriter.completeAtMs`. */
  readonly completeAtMs: number | undefined;
  /** Whether the place has lost the newest state, so that no earlier time holds. */
  readonly hasLostState: boolean;
}

/** Finds the time up to which the backup has everything, and keeps it while a node or the place is away. */
export class Completeness {
  /** The data that images have outside of their volumes, by the last review. Their own nodes have the findings. */
  outsideVolumes: readonly string[] = [];
  #wholeAtMs: number | undefined;
  #storedMs: number | undefined;
  #reviewedAtMs = -Infinity;
  #omissions: readonly string[] = [];
  /** Since when each uncovered thing has been so, on the monotonic clock. */
  #uncoveredSinceMs = new Map<string, number>();
  /** Since when the surveys have named each node with events, on the wall clock. */
  #namedSinceMs = new Map<string, number>();

  /** `id` names the place and its generation. */
  constructor(private readonly node: SurveyedNode, private readonly id: string) {
    const read = (stored: { format: number; id: string; wholeAtMs?: number }): number | undefined =>
      stored.format === FORMAT && stored.id === id ? stored.wholeAtMs : undefined;
    this.#wholeAtMs = this.#storedMs = readJson(progressFile(), read);
  }

  /** The backup has everything from before this time. */
  get wholeAtMs(): number | undefined {
    return this.#wholeAtMs;
  }

  /** Takes the writer's time on its deputy, which goes on from there. */
  inherit(wholeAtMs: number | undefined): void {
    this.#wholeAtMs = wholeAtMs;
    if (Math.abs((wholeAtMs ?? 0) - (this.#storedMs ?? 0)) > STORE_MS) this.store();
  }

  /** Notes what the backup lacks, and now and then asks the nodes. */
  follow(survey: Survey, own: () => HomeProgress): void {
    const nowMs = performance.now();
    this.#omissions = survey.omissions;
    this.#uncoveredSinceMs = new Map(
      survey.facts.uncovered.map((what) => [what, this.#uncoveredSinceMs.get(what) ?? nowMs]),
    );
    this.#namedSinceMs = new Map(
      survey.facts.events?.map(({ node }) => [node, Math.min(this.#namedSinceMs.get(node) ?? Infinity, Date.now())]),
    );
    if (nowMs - this.#reviewedAtMs >= REVIEW_MS) void this.review(survey, own);
  }

  /** Asks the nodes with data. Never throws. */
  async review({ facts }: Survey, own: () => HomeProgress): Promise<{ completeAt: Date | null; data: NodeProgress[] }> {
    this.#reviewedAtMs = performance.now();
    const all = await progressOf(this.node, facts);
    const told = all.filter(({ isOutsideVolumes }) => !isOutsideVolumes);
    this.outsideVolumes = all.filter(({ isOutsideVolumes }) => isOutsideVolumes)
      .map(({ service, hostPath, node }) => `${hostPath} of ${service} on ${node}, which is in no volume`).sort();
    const { completeAtMs, hasLostState } = own();
    // A restore finds a node's events only through a stored state that names the node.
    const isNamed = (node: string): boolean => (completeAtMs ?? 0) > (this.#namedSinceMs.get(node) ?? Infinity);
    const data = told.map((one) => one.service !== NUCLEUS || isNamed(one.node) ? one : { ...one, completeAt: null });
    const times = [completeAtMs, ...data.map(({ completeAt }) => completeAt?.getTime())];
    const isKnown = times.every((timeMs) => timeMs !== undefined);
    if (isKnown || hasLostState) this.#wholeAtMs = isKnown ? Math.min(...times) : undefined;
    if (!isKnown || Math.abs(this.#wholeAtMs! - (this.#storedMs ?? 0)) > STORE_MS) this.store();
    return { completeAt: this.#wholeAtMs === undefined ? null : new Date(this.#wholeAtMs), data };
  }

  /** Leaves the time for the next agent. A full disk only costs that agent the time. */
  store(): void {
    const wholeAtMs = this.#wholeAtMs;
    if (wholeAtMs === this.#storedMs) return;
    const stored = { format: FORMAT, id: this.id, wholeAtMs };
    if (succeeds(() => writeJson(progressFile(), stored, { isSynced: false }))) this.#storedMs = wholeAtMs;
  }

  findings(): KnownFinding[] {
    return [...this.#uncoveredSinceMs]
      .filter(([what, sinceMs]) => this.#omissions.includes(what) || performance.now() - sinceMs > AWAITED_MS_MAX)
      .map(([what]) => ({ code: "backup-incomplete", subject: what, text: `the cluster's backup lacks ${what}` }));
  }
}

function progressFile(): string {
  return join(home(), "backup-progress.json");
}

/** Returns the progress of all folders. A folder that no node accounts for has no time. */
async function progressOf(node: SurveyedNode, { services, events = [] }: ClusterFacts): Promise<NodeProgress[]> {
  const { cluster, fleet } = node;
  const covered = services.filter(({ backup, isRemoved, hostFolders }) =>
    !isRemoved && (backup === "cluster" || hostFolders)
  );
  // A node may have data or events that the records do not show yet.
  const others = fleet.nodes().filter(({ id }) => id !== fleet.view?.self.id).map((node) => [node.name, node] as const);
  const silent = new Map<string, string>();
  const answers = await Promise.all(
    [[cluster.name, undefined] as const, ...others].map(async ([name, other]) => {
      const asked = other === undefined
        ? node.progress()
        : other.isLive
        ? askNode(node, other.id)
        : Promise.resolve(undefined);
      const answer = await answerWithin(asked.catch((error: unknown) => toCellError(error).message), ANSWER_MS_MAX);
      if (Array.isArray(answer)) return answer.map((one) => ({ ...one, node: name }));
      silent.set(name, answer ?? `it is ${NOT_REACHABLE}`);
      return [];
    }),
  );
  const told = answers.flat();
  const expected: ReturnType<typeof expectedFolders> = [
    ...covered.flatMap((service) => expectedFolders(node, service)),
    ...events.map(({ node }) => ({ service: NUCLEUS, node })),
    // A deputy has only the events that the writer had stored before it went away.
    ...otherWriterWithEvents(fleet).map((node) => ({ service: NUCLEUS, node })),
  ];
  const untold = expected.filter((one) =>
    !told.some(({ service, hostPath, node }) =>
      service === one.service && hostPath === one.hostPath && (one.isAnywhere || node === one.node)
    )
  );
  return [
    ...told,
    ...untold.map(({ isAnywhere: _, ...one }) => {
      const problem = silent.has(one.node)
        ? `is unknown, since ${one.node} does not tell: ${silent.get(one.node)}`
        : null;
      return { ...one, completeAt: null, problem };
    }),
  ];
}

/** The folders of a service that the state names. `[cell.data]` may have its owner on any node. */
function expectedFolders(
  { cluster, fleet }: SurveyedNode,
  { name: service, backup, nodes, hostFolders = [] }: SavedService,
): { service: string; node: string; hostPath?: string; isAnywhere?: true }[] {
  const ofHosts = hostFolders.map(({ node, path }) => ({ service, node, hostPath: path }));
  if (backup !== "cluster") return ofHosts;
  if (nodes !== undefined) return [...nodes.map((node) => ({ service, node })), ...ofHosts];
  const copies = fleet.plan(service)?.reports.values().filter(({ status }) => status.copy !== undefined).toArray() ??
    [];
  const owner = copies.find(({ status }) => status.copy!.state === "owner") ?? copies[0];
  return [{ service, node: owner?.node.name ?? cluster.name, isAnywhere: true }, ...ofHosts];
}

async function askNode({ cluster }: SurveyedNode, id: string): Promise<FolderProgress[]> {
  const agent = cluster.networkFor("asking for the backup's progress").remoteNodes.agentOf(id);
  return await readProgress(agent.backupProgress(AbortSignal.timeout(2 * ANSWER_MS_MAX)));
}
