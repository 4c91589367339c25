/** The result of a release. `--json` prints it, so its fields never change. */
import { OutcomeError } from "../../base/mod.ts";
import type { DeployChange, KeepAnswer, KeptHolder, KeptService } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A node that took no part in a roll-out. */
export interface AbsentNode {
  readonly node: string;
  /** The text that follows the node's name in a message, such as "gets no replica". */
  readonly reason: string;
}

/** A node that should have got a release, and did not. */
interface SkippedNode {
  node: string;
  nodeId: string;
  reason: string;
}

/** The result of a deploy, a rollback or a change of secrets. `up` is null if it was detached. */
export interface Outcome extends Omit<KeepAnswer, "id">, Pick<KeptService, "keep" | "wanted" | "notes" | "undone"> {
  package: string | null;
  up: number | null;
  gapMs: number | null;
  nodes: KeptHolder[];
  skipped: SkippedNode[];
  absent: readonly AbsentNode[];
  changes?: readonly DeployChange[];
  /** The findings of the verification with which a deploy ends. Absent if it has none. */
  findings?: readonly KnownFinding[];
}

/** A roll-out has ended without the wanted result. The message says why, and what runs now. */
export class RolloutError extends OutcomeError {
  constructor(message: string) {
    super(message, 1);
  }
}
