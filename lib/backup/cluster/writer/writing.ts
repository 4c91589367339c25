import { outsideCalls } from "../../../rpc/mod.ts";
import type { ClusterBackupStatus } from "../../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../../service/findings/mod.ts";
import type { Place } from "../place/mod.ts";
import type { WriterSettings } from "../settings_file.ts";
import { Collector } from "./collector.ts";
import { Completeness, type HomeProgress } from "./completeness.ts";
import { stampOf } from "./home_parts.ts";
import { StandingSurvey } from "./standing_survey.ts";
import { type Survey, surveyCluster } from "./survey.ts";
import type { SurveyedNode } from "./surveyed_node.ts";
import { BackupWriter } from "./writer.ts";

const NO_PROGRESS: HomeProgress = { completeAtMs: undefined, hasLostState: false };

/** The dependencies of a `Writing`. */
export interface WritingNode extends SurveyedNode {
  /** See `AgentOptions.backupCommand`. */
  readonly command: readonly string[];
  log(line: string): void;
}

/** See `ClusterBackupStatus.written`. */
export type Written = NonNullable<ClusterBackupStatus["written"]>;

/** The work of the writer or its deputy under one set of settings. */
export class Writing {
  readonly collector: Collector;
  readonly completeness: Completeness;
  /** Undefined until `start`, and after `pause`. */
  writer: BackupWriter | undefined;
  readonly #standing = new StandingSurvey();

  constructor(
    private readonly node: WritingNode,
    readonly settings: WriterSettings,
    readonly place: Place,
    private readonly isDeputy: boolean,
  ) {
    const role = isDeputy ? "deputy" : settings.deputy === undefined ? "sole writer" : "writer";
    this.collector = new Collector(node, Uint8Array.fromHex(settings.keys.publicKey), role);
    this.completeness = new Completeness(node, settings.generation);
  }

  /** Begins the uploads, unless they run. `onLook` is called every few seconds while the place works. */
  start(onLook?: () => void): void {
    const { node: { command, log, fleet }, settings, isDeputy } = this;
    const survey = async (): Promise<Survey> => {
      await fleet.informed();
      onLook?.();
      const found = await this.#survey();
      this.completeness.follow(found, () => this.writer ?? NO_PROGRESS);
      return this.#withToldOmissions(found);
    };
    this.writer ??= outsideCalls(() => {
      const place = isDeputy ? this.place.ofDeputy() : this.place;
      return new BackupWriter({ settings, place, isDeputy, command, survey, log });
    });
  }

  /** Ends the uploads. */
  pause(): void {
    this.writer?.[Symbol.dispose]();
    this.writer = undefined;
  }

  /** Ends all work. The status stays as it is. */
  stop(): void {
    this.writer?.[Symbol.dispose]();
    this.collector[Symbol.dispose]();
    this.completeness.store();
  }

  /** Asks the nodes how far the backup has come. */
  async written(): Promise<Written> {
    const survey = await surveyCluster(this.node, this.collector);
    const reviewed = await this.completeness.review(survey, () => this.writer ?? NO_PROGRESS);
    return {
      ...coverageOf(this.#withToldOmissions(survey)),
      ...reviewed,
      problem: this.writer?.problem ?? this.collector.problem ?? null,
    };
  }

  findings(): KnownFinding[] {
    const { writer, collector, completeness } = this;
    if (writer === undefined) return [];
    const problem = writer.problem === undefined ? collector.problem : undefined;
    const ofWriter: KnownFinding[] = problem === undefined
      ? writer.findings()
      : [{ code: "backup-failing", text: `the cluster's backup ${problem}` }];
    return [...ofWriter, ...completeness.findings()];
  }

  /** Fetches what is missing, and surveys the cluster unless nothing has changed. */
  async #survey(): Promise<Survey> {
    const { node, node: { cluster, fleet }, collector, collector: { store } } = this;
    const counts = [fleet.view?.recordChanges, fleet.localChanges, cluster.changed.count, collector.arrivals];
    const inputs = [fleet.view, ...counts, stampOf("node"), store.omissions().join()];
    const standing = collector.isFetching ? undefined : this.#standing.of(inputs);
    if (standing !== undefined) {
      collector.refreshStore();
      return { ...standing, collectedAtMs: store.completeAtMs, storeAtMs: store.confirmedAtMs };
    }
    collector.collect();
    const survey = await surveyCluster(node, collector);
    this.#standing.keep(inputs, survey);
    return survey;
  }

  #withToldOmissions(survey: Survey): Survey {
    const uncovered = [...survey.facts.uncovered, ...this.completeness.outsideVolumes];
    return { ...survey, facts: { ...survey.facts, uncovered } };
  }
}

/** The part of the status that a survey knows. */
export function coverageOf({ facts: { services, uncovered }, excluded }: Survey): Written {
  const covered = services.filter(({ backup, isRemoved }) => backup === "cluster" && !isRemoved);
  return {
    completeAt: null,
    problem: null,
    services: covered.map(({ name }) => name),
    uncovered: [...uncovered],
    excluded,
  };
}
