import type { CallsByNode, LoadSample, ScalingApi, ScalingChange, ScalingReport } from "../../service/agent_api/mod.ts";
import { isScaling, rulesAfter, type ScalingRules } from "../../service/scaling_rules/mod.ts";
import { CellError, notStartedError } from "../../base/mod.ts";
import type { DesiredStateEditor, Fleet, RuleCheck } from "../../fleet/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { assertOwnSandbox } from "../../service/mod.ts";
import { packageSchema, roleOf } from "../../package/mod.ts";
import { hasSingleRelease, type LocalServices, singleInstanceError } from "../services/mod.ts";
import { checkBounds, type Settings, settingsAfter, unknownServiceError } from "../deployed/mod.ts";
import { assertNotNear, assertRulesFit } from "../autoscaler/mod.ts";

/** The parts of the cluster that `ScalingService` uses. */
export interface ScalingDependencies {
  ownName(): string;
  readonly fleet: Pick<Fleet, "isKept" | "plan">;
  readonly editor: Pick<DesiredStateEditor, "free">;
  readonly deploys: { ruleCheck(service: string, sha256: string, species?: string): Promise<RuleCheck> };
}

/** The agent's RPC handlers for autoscaling. They apply to the whole cluster, except for a node's own service. */
export class ScalingService implements ScalingApi {
  constructor(private readonly local: LocalServices, private readonly cluster: ScalingDependencies) {}

  async scaling(service: string): Promise<ScalingReport> {
    const { scaled, deployed } = this.local.supervisor;
    // On a starting node, this waits until the cluster's records have arrived.
    await this.cluster.fleet.isKept(service);
    const report = scaled.report(service, this.cluster.ownName());
    if (report === undefined) throw unknownServiceError(`asking how ${service} scales: `, service, deployed);
    return report;
  }

  async scaleByLoad(service: string, change: ScalingChange = { rules: {} }): Promise<void> {
    const what = `scaling ${service} by its load`;
    this.local.assertOpen(what);
    const { rules: _, ...bounds } = change;
    checkBounds({ service, package: "", mode: "deploy", ...bounds });
    await (await this.cluster.fleet.isKept(service)
      ? this.#freeKept(what, service, change)
      : this.#free(what, service, change));
  }

  reportLoad(instance: string, pid: number, sample: LoadSample): Promise<void> {
    const id = parseInstanceId(instance);
    assertOwnSandbox("reporting the load of another service", id?.service);
    if (id !== undefined) this.local.supervisor.scaled.onReport(id.service, pid, sample);
    return Promise.resolve();
  }

  reportCallers(service: string, callers: CallsByNode): Promise<void> {
    assertOwnSandbox("reporting the callers of another service", service);
    this.local.supervisor.scaled.onCallers(service, callers);
    return Promise.resolve();
  }

  mayFinish(instance: string, pid: number): Promise<boolean> {
    const { service, number } = parseInstanceId(instance) ?? {};
    assertOwnSandbox("prolonging the drain of another service", service);
    const { supervisor } = this.local;
    if (service === undefined || number === undefined) return Promise.resolve(false);
    if (supervisor.deployed.isRole(service)) {
      supervisor.apply(supervisor.core.onHandedOver({ service, number }, pid, supervisor.now()));
      return Promise.resolve(true);
    }
    const isScaledAway = supervisor.scaled.isScaledByCluster(service);
    const effects = supervisor.core.prolongDrain({ service, number }, pid, isScaledAway, supervisor.now());
    if (effects !== "refused") supervisor.apply(effects);
    return Promise.resolve(effects !== "refused");
  }

  async #freeKept(what: string, service: string, change: ScalingChange): Promise<void> {
    const { fleet, editor, deploys } = this.cluster;
    const [release] = fleet.plan(service)?.releases ?? [];
    if (release === undefined) throw new CellError("FAILED_PRECONDITION", `${what}: it has no release`);
    const check = await deploys.ruleCheck(service, release.package, release.species);
    await editor.free(service, change, (rules, maxReplicas) => {
      assertTarget(what, rules);
      check(rules, maxReplicas);
    });
    this.local.supervisor.scaled.review(service);
  }

  async #free(what: string, service: string, change: ScalingChange): Promise<void> {
    const { local } = this;
    const { scaled, deployed } = local.supervisor;
    await local.withLock(service, async () => {
      const stored = deployed.get(service);
      if (stored === undefined) throw unknownServiceError(`${what}: `, service, deployed);
      const { package: sha256 } = stored.releases.at(-1)!;
      if (roleOf(sha256) !== undefined) throw new CellError("FAILED_PRECONDITION", `${what}: it is a role`);
      if (hasSingleRelease(stored.releases)) throw singleInstanceError(what);
      const { rules: given, ...bounds } = change;
      assertTarget(what, rulesAfter(stored.rules, given));
      const request = { service, package: sha256, mode: "deploy", ...bounds } as const;
      const freed = (before: Settings): Settings => ({
        ...settingsAfter({ ...before, replicas: before.fixedAfter ?? before.replicas }, request),
        rules: rulesAfter(before.rules, given),
        fixedAfter: undefined,
      });
      const { rules, maxReplicas } = freed(stored);
      const idleMemoryBytes = given.memoryTargetBytes === undefined ? undefined : scaled.idleMemoryBytes(service);
      assertNotNear(service, rules);
      assertRulesFit(rules, { schema: await packageSchema(sha256), maxReplicas, idleMemoryBytes });
      local.store.adjust(service, freed);
      local.supervisor.reload(service);
    });
  }
}

function assertTarget(what: string, rules: ScalingRules): void {
  if (isScaling(rules)) return;
  throw notStartedError(
    "FAILED_PRECONDITION",
    `${what}: it has no target. Write one below [cell.biology] in cell.toml, such as cpu_target = "70%", and deploy it again.`,
  );
}
