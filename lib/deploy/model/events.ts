import type { AppPlan } from "../../project/app/mod.ts";
import type { CheckReport } from "../../project/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type {
  DeployAnswer,
  KeepAnswer,
  KeepRequest,
  KeptService,
  Member,
  ServiceStatus,
} from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { ReleaseOptions } from "./options.ts";
import type { KeptOutcome, NodeOutcome, RepeatOutcome, SpreadOutcome } from "./outcomes.ts";
import type { NamedChange, Release } from "./release.ts";
import type { Step } from "./step.ts";

/** The fields of each kind of event. */
interface EventFields {
  "finding": KnownFinding;
  /** The state of a running `task`. Texts with the same `key` say the same. */
  "progress": { task: object; text: string; key: string };
  "progress-ended": { task: object };

  "type-problems": { problems: CheckReport["problems"] };
  /** An agent refuses a release for these changes of its types. */
  "breaking-changes": { changes: readonly Change[] };
  /** A release keeps its types, and validates its input differently. */
  "validation-changes": { changes: readonly Change[] };
  "setting-changes": {
    service: string;
    changes: readonly NamedChange[];
    nodeCount: number;
    isNew: boolean;
    isDryRun: boolean;
  };
  /** An application has passed its checks. `joining` are deployed already, but not as its members. */
  "app-ordered": { app: string; order: AppPlan; created: string[]; joining: string[]; prunes: boolean };
  "without-share": { members: readonly Member[] };

  "step-began": { step: Step };
  /** The step has succeeded or failed. */
  "step-ended": { step: Step };
  /** The key is stored only after this event has been handled, and is never shown again. */
  "backup-key": { service: string; secret: string; value: string };
  "node-accepted": { answer: DeployAnswer; mode: Release["mode"]; options: ReleaseOptions };
  "cluster-accepted": { answer: KeepAnswer; request: KeepRequest };
  "up-on-node": { answer: DeployAnswer; up: number; downtimeMs: number | null; isCrashing?: boolean };
  "up-in-cluster": { answer: KeepAnswer; kept: KeptService; isCrashing?: boolean };
  /** `beside` are the releases of other species that go on. */
  "node-outcome": { outcome: NodeOutcome; beside: ServiceStatus["releases"] };
  /** It also precedes the error of a failed release. */
  "release-outcome": { outcome: KeptOutcome | RepeatOutcome };
  "spread-outcome": { outcome: SpreadOutcome };
  "outside-spread": { service: string; nodes: readonly string[] };

  /** A release of an application has failed. */
  "failed": { service: string; message: string };
  "undoing": { app: string };
  /** A service is as in `release` again. `kept` is undefined if it had not changed. */
  "restored": { service: string; release: number | null | undefined; kept: KeptService | undefined };
  /** A rollback has stopped a service that the deploy had created. */
  "new-service-stopped": { service: string };
  /** A failed deploy has removed a service that it had created. */
  "new-service-removed": { service: string; hasFiles: boolean; hasSecrets: boolean };
  /** A service, or one of its species, is removed from `node` or from all. The `late` nodes follow when they are back. */
  "removed": {
    service: string;
    species: string | undefined;
    node?: string;
    late: readonly string[];
    filesOn: readonly string[];
  };
}

/** Something that happens while a deploy is planned or executed. `Kind` selects some kinds. */
export type DeployEvent<Kind extends keyof EventFields = keyof EventFields> = {
  [One in Kind]: Readonly<{ kind: One } & EventFields[One]>;
}[Kind];
