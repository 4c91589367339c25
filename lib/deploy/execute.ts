import { assert, eventsOf, nameList } from "../base/mod.ts";
import type { KeepAnswer } from "../service/agent_api/mod.ts";
import { type AppLock, failuresOf, membersOf, restoreSteps } from "./app/mod.ts";
import { reportLastingMigration } from "./consequences/mod.ts";
import { HeldResults, verifyDeploy } from "./verification/mod.ts";
import {
  type Context,
  type DeployContext,
  type DeployEvent,
  type PreviewedRelease,
  RolloutError,
  type Step,
} from "./model/mod.ts";
import { type Plan, releasesIn } from "./planner/mod.ts";
import { decommissionRole, removeKept, settleRelease, undoRelease } from "./rollout/mod.ts";
import { applyRelease, provideStore } from "./targets/mod.ts";
import { provideSecrets } from "./secrets/mod.ts";
import { fillStage, providePatternSecrets, removeUnfinished, startServices, stopServices } from "./stage_data/mod.ts";

/** A wave of an application's deploy has failed, and the releases up to it were undone. */
export class UndoneDeploy extends RolloutError {
  /** Both maps have a message for each service. The `stuck` services could not be restored. */
  constructor(
    app: string,
    readonly failures: ReadonlyMap<string, string>,
    readonly stuck: ReadonlyMap<string, string>,
  ) {
    const outcome = stuck.size === 0
      ? "so the deploy was rolled back"
      : `and ${nameList([...stuck.keys()].sort())} did not come back`;
    super(`deploying ${app}: ${nameList([...failures.keys()].sort())} failed, ${outcome}`);
  }
}

type Failures = ReadonlyMap<string, string>;

/**
 * Runs the steps of a plan in order, verifies the result, and yields what happens. Throws the error of a failed step, or
 * `UndoneDeploy` if a release of an application fails. A service that keeps crashing fails the deploy too.
 * A failure before a stage's new data is scrubbed removes the stage. No further step begins once the consumer has stopped.
 */
export function execute(caller: Omit<DeployContext, "emit">, plan: Plan): AsyncGenerator<DeployEvent, void, void> {
  assert(!plan.options.dryRun, "the plan of a dry run is not executed");
  return eventsOf<DeployEvent>(async (emit) => {
    try {
      await runSteps(caller, emit, plan);
    } catch (error) {
      const filling = plan.steps.find((step) => step.kind === "fill-stage");
      if (filling === undefined) throw error;
      await plan[Symbol.asyncDispose]();
      await removeUnfinished({ ...caller, emit }, filling.terms.app, plan.services.map(({ built }) => built.service));
      throw error;
    }
  });
}

async function runSteps(caller: Omit<DeployContext, "emit">, emit: DeployContext["emit"], plan: Plan): Promise<void> {
  const results = new HeldResults(emit, plan);
  const context = { ...caller, emit: results.emit };
  const { steps, app, lock } = plan;
  // The verification comes before an application's commit, because a committed deploy cannot be undone.
  const lastWave = steps.findLastIndex(({ kind }) => kind === "release" || kind === "start");
  const verifiedIndex = lastWave < 0 ? steps.length - 1 : lastWave;
  // A stage with new data starts after its commit, and has no earlier state to go back to.
  const released = plan.options.dataFrom ? [] : releasesIn(steps).map(({ built }) => built.service);
  let crashing: string[] = [];
  const unreported: KeepAnswer[] = [];
  for (const [index, step] of steps.entries()) {
    await emit({ kind: "step-began", step });
    let failures: Failures | void;
    try {
      failures = await runStep(context, plan, step);
      if (plan.options.dataFrom) unreported.push(...results.withdraw());
      // An application's command prints the outcome itself.
      if (step.kind === "start" && app === undefined) await reportStarted(context, unreported[0]!);
      if (failures?.size) await results.release();
      else if (index === verifiedIndex) {
        crashing = await verify(context, plan, results);
        failures = new Map(
          crashing.filter((one) => released.includes(one)).map((one) => [one, `${one} keeps crashing`]),
        );
      }
    } catch (error) {
      await results.release();
      throw error;
    } finally {
      await emit({ kind: "step-ended", step });
    }
    if (app && lock && failures?.size) throw await undo(context, app.name, lock, steps.slice(0, index + 1), failures);
  }
  // An application gets here only with crashes of services that it has not changed. Its command reports those.
  if (app === undefined && crashing.length > 0) throw await undoCrashing(context, plan.services[0]!);
}

/** Emits the outcome of a release that was recorded as stopped, and has been started since. */
async function reportStarted(context: Context, recorded: KeepAnswer): Promise<void> {
  const answer = { ...recorded, warnings: [] };
  const kept = await settleRelease(context, answer, {});
  if (kept !== undefined) await context.emit({ kind: "up", answer, kept });
}

/** Emits the findings of the verification, and returns the services that keep crashing. */
async function verify(context: Context, plan: Plan, results: HeldResults): Promise<string[]> {
  const findings = plan.options.detach ? [] : await verifyDeploy(context, plan);
  await results.release(findings);
  for (const finding of findings) await context.emit({ kind: "finding", ...finding });
  return [...new Set(findings.filter(({ code }) => code === "keeps-crashing").map(({ service }) => service!))];
}

/** Undoes the release of a single service that keeps crashing, and returns the error that ends the deploy. */
async function undoCrashing(context: Context, release: PreviewedRelease): Promise<RolloutError> {
  const { service } = release.built;
  const outcomes = await undoRelease(context, release);
  if (outcomes.length > 0) reportLastingMigration(context, release);
  const stays = `it stays deployed. Deploy a repair, or remove it with cell rm ${service}`;
  return new RolloutError(`${service} keeps crashing: ${outcomes.join("; ") || stays}`);
}

/** Returns the failed releases of an application's wave. Any other failure is thrown, and undoes nothing. */
async function runStep(context: DeployContext, plan: Plan, step: Step): Promise<Failures | void> {
  const { agent } = context;
  switch (step.kind) {
    case "ship-image":
      return await (await import("./images/mod.ts")).shipImage(context, step.release);
    case "provide-secrets":
      await plan.lock?.confirm();
      return await provideSecrets(context, step);
    case "provide-pattern-secrets":
      return await providePatternSecrets(context, step);
    case "set-terms":
      await plan.lock?.confirm();
      return await agent.setStageTerms(step.terms);
    case "stop":
      return await stopServices(context, step.services);
    case "fill-stage":
      await plan.lock?.confirm();
      return await fillStage(context, step);
    case "start":
      return await startServices(context, step.waves);
    case "install-dependencies":
      return await context.provideDependencies(step.path, step.name, {});
    case "found-store":
      return await provideStore(context, step.service);
    case "decommission":
      return await decommissionRole({ roles: [step.role] }, agent, step.service, plan.options.on, step.remaining);
    case "release":
      return await releaseWave(context, plan, step.wave, step.releases);
    case "commit":
      await plan.lock?.confirm();
      // The removals are recorded so that a rollback can tell the user.
      if (step.removed.length > 0) await agent.beginAppStep(step.app, step.waves, step.removed);
      return await agent.finishAppDeploy(step.app, step.services);
    case "remove":
      return void await Promise.all(step.services.map((service) => removeKept(context, service)));
    default:
      return step satisfies never;
  }
}

async function releaseWave(
  context: DeployContext,
  { app, lock, options }: Plan,
  wave: number,
  releases: readonly PreviewedRelease[],
): Promise<Failures | void> {
  const apply = (release: PreviewedRelease): Promise<void> => applyRelease(context, release, options);
  if (app === undefined) return void await Promise.all(releases.map(apply));
  await lock?.confirm();
  const services = releases.map(({ built }) => built.service);
  const recorded = context.agent.beginAppStep(app.name, wave, services);
  // Let a failure to record the first wave throw here, without a rollback. Any services that the agent has marked as
  // pending then belong to an earlier, interrupted deploy.
  if (wave === 0) await recorded;
  return await failuresOf(services, (service) => recorded.then(() => apply(releases[services.indexOf(service)]!)));
}

/** Restores the services that the `begun` steps have changed. Returns the error that ends the deploy. */
async function undo(
  context: Context,
  app: string,
  lock: AppLock,
  begun: readonly Step[],
  failures: Failures,
): Promise<UndoneDeploy> {
  const { agent } = context;
  for (const [service, whole] of failures) {
    // A new service's log is removed with the service. The message already has the log's last lines.
    const message = await agent.kept(service) === null ? whole.replace(/\nIts log: .*/, "") : whole;
    context.emit({ kind: "failed", service, message });
  }
  await lock.confirm();
  context.emit({ kind: "undoing", app });
  const pending = (await membersOf(agent, app)).filter(({ isPending }) => isPending);
  const changed = releasesIn(begun).map(({ built }) => built.service);
  const stuck = await restoreSteps(context, lock, pending.filter(({ service }) => changed.includes(service)));
  await agent.cancelAppDeploy(app, pending.map(({ service }) => service).filter((service) => !stuck.has(service)));
  for (const release of releasesIn(begun)) {
    if (!failures.has(release.built.service)) reportLastingMigration(context, release);
  }
  return new UndoneDeploy(app, failures, stuck);
}
