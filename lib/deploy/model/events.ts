import type { AppPlan } from "../../project/app/mod.ts";
import type { CheckReport } from "../../project/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type { KeepAnswer, KeepRequest, KeptService } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { Outcome } from "./outcomes.ts";
import type { NamedChange } from "./release.ts";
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
    isNew: boolean;
    isDryRun: boolean;
  };
  /** An application has passed its checks. `joining` are deployed already, but not as its members. */
  "app-ordered": { app: string; order: AppPlan; created: string[]; joining: string[]; prunes: boolean };

  "step-began": { step: Step };
  /** The step has succeeded or failed. */
  "step-ended": { step: Step };
  /** The key is stored only after this event has been handled, and is never shown again. */
  "backup-key": { service: string; secret: string; value: string };
  "accepted": { answer: KeepAnswer; request: Pick<KeepRequest, "parallel" | "canary"> };
  /** `on` is set if the deploy goes to several nodes one by one. */
  "up": { answer: KeepAnswer; kept: KeptService; on?: string; isCrashing?: boolean };
  /** It also precedes the error of a failed release. */
  "outcome": { outcome: Outcome };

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
