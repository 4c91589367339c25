/** The results of a release. `--json` prints them, so their fields never change. */
import { type Code, OutcomeError } from "../../base/mod.ts";
import type { DeployAnswer, KeepAnswer, KeptHolder, KeptService } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { SettingChange } from "./release.ts";

/** The findings of the verification with which a deploy ends. Absent if it has none. */
interface VerificationOutcome {
  findings?: readonly KnownFinding[];
}

/** The result of a deploy on one node. `up` is null if it was detached. */
export interface NodeOutcome extends DeployAnswer, VerificationOutcome {
  package: string;
  up: number | null;
  gapMs: number | null;
  changes: readonly SettingChange[];
}

/** The result of a release on one node that reuses earlier code, as a rollback and a change of secrets do. */
export interface RepeatOutcome extends Omit<KeepAnswer, "id"> {
  package: string | null;
  up: number | null;
  undone: { release: number; node: string; reason: string | undefined } | null;
}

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

/** The result of a release of a kept service. `up` is null if it was detached. */
export interface KeptOutcome
  extends Omit<KeepAnswer, "id">, Pick<KeptService, "keep" | "wanted" | "notes" | "undone">, VerificationOutcome {
  package: string | null;
  up: number | null;
  gapMs: number | null;
  nodes: KeptHolder[];
  skipped: SkippedNode[];
  absent: readonly AbsentNode[];
  changes?: readonly SettingChange[];
}

/** The result of a `--spread` deploy on one node. */
export interface ShareOutcome {
  node: string;
  nodeId: string;
  region: string;
  zone: string;
  replicas: number;
  release: number | null;
  action: string | null;
  /** The number of instances that were up at the end. Null if the deploy was detached or failed. */
  up: number | null;
  error: { code: Code; message: string } | null;
  /** After an error, the release that still serves calls on the node. Otherwise null. */
  oldRelease: number | null;
}

/** The result of a `--spread` deploy. */
export interface SpreadOutcome extends VerificationOutcome {
  service: string;
  species: string;
  package: string;
  nodes: ShareOutcome[];
  skipped: SkippedNode[];
  changes: readonly SettingChange[];
}

/** A roll-out has ended without the wanted result. The message says why, and what runs now. */
export class RolloutError extends OutcomeError {
  constructor(message: string) {
    super(message, 1);
  }
}
