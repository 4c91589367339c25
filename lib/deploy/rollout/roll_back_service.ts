import { CellError } from "../../base/mod.ts";
import type { DeployPreview, KeepAnswer, KeptService } from "../../service/agent_api/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { acceptUnfitRuns, brokenCallers, knownParties, lossWarnings, rollbackWarnings } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { confirmIfHarmful, type ConfirmRollback, runConsequences } from "./confirm_rollback.ts";
import { attribute } from "./release_author.ts";

/** A rollback that the agent has accepted. */
export interface BegunRollback {
  /** Its warnings include what the service loses. */
  readonly answer: KeepAnswer;
  readonly changesHosts: boolean;
  /** Whether the earlier code goes on with copied data that a later release has written. */
  readonly meetsNewerData: boolean;
}

/** The options of `beginRollback`. */
interface RollbackOptions {
  readonly to: number | undefined;
  readonly on: string | undefined;
  readonly roles: readonly RoleEntry[];
  readonly confirm: ConfirmRollback;
}

/** Starts to bring back the release `to`, or else the one before the current release. */
export async function beginRollback(
  context: Context,
  service: string,
  before: KeptService,
  { to, on, roles, confirm }: RollbackOptions,
): Promise<BegunRollback> {
  const { agent } = context;
  // With `--on`, skip the check of event types. They are read from the release's package, which another node does not
  // send.
  const parties = on === undefined ? await knownParties(context) : [];
  // A rollback is an emergency, so it continues even if the preview fails.
  const preview = await agent.previewRollback(service, to).catch(() => undefined);
  if (preview !== undefined) {
    assertKeepsGuards(preview, roles);
    const ofRuns = await runConsequences(context, preview);
    await confirmIfHarmful(preview, confirm, [...await brokenCallers(context, preview, [service]), ...ofRuns]);
    if (ofRuns.length > 0) await acceptUnfitRuns(context, preview);
  }
  const answer = await agent.rollback(service, to);
  await attribute(context, answer);
  if (preview === undefined) report(context, "no-preview", service, "the agent cannot say what this rollback removes");
  else answer.warnings.push(...lossWarnings(preview, roles.find(({ name }) => name === preview.role)));
  // Incompatible event types only cause warnings here, because a publisher and its handler have to be rolled back one
  // after the other.
  const earlier = before.releases.find(({ number }) => number === answer.again);
  if (earlier !== undefined && answer.action !== "unchanged") {
    answer.warnings.push(...await rollbackWarnings(agent, service, earlier.package, parties));
  }
  const changesHosts = preview?.changes.some(({ key }) => key === "http.hosts" || key === "http.redirect_from") ??
    false;
  const meetsNewerData = before.copies !== undefined && answer.action !== "unchanged";
  if (meetsNewerData) report(context, "data-not-rewound", service, `${service}: the data is not rewound`);
  return { answer, changesHosts, meetsNewerData };
}

/**
 * Throws if a rollback would turn off a role's guard, such as `--tokens`. The agent keeps a guard by itself, except among
 * the encrypted variables of a role with placement.
 */
function assertKeepsGuards({ service, role, turnsOff = [] }: DeployPreview, roles: readonly RoleEntry[]): void {
  const options = roles.find(({ name }) => name === role)?.options ?? [];
  const lost = options.find(({ variable, guard }) => guard !== undefined && turnsOff.includes(variable));
  if (lost === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `rolling ${service} back: the earlier release lacks ${lost.flags}, and may ${lost.guard}. ` +
      `Deploy the options that you want instead: cell deploy ${role} OPTIONS`,
  );
}
