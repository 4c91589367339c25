import type { LoadSample, ScalingApi, ScalingChange, ScalingReport } from "../../agent_api/mod.ts";
import { rulesAfter } from "../../autoscaler/rules/mod.ts";
import { CellError } from "../../base/mod.ts";
import { parseInstanceId } from "../../home/mod.ts";
import { packageSchema, roleOf } from "../../package/mod.ts";
import type { LocalServices } from "../local_services.ts";
import { settingsAfter } from "../service_settings.ts";
import { unknownService } from "../unknown_service.ts";
import { assertRulesFit } from "./rule_checks.ts";
import { modeOf } from "./rule_store.ts";

/** The agent's methods about scaling by load. */
export class ScalingService implements ScalingApi {
  /** `ownName` gives the name of this node. */
  constructor(private readonly local: LocalServices, private readonly ownName: () => string) {}

  scaling(service: string): Promise<ScalingReport> {
    const { scaled, catalog } = this.local.supervisor;
    const report = scaled.report(service, this.ownName());
    if (report === undefined) throw unknownService(`asking how ${service} scales: `, service, catalog);
    return Promise.resolve(report);
  }

  async scaleByLoad(service: string, change: ScalingChange = { rules: {} }): Promise<void> {
    const { local } = this;
    const { scaled, catalog } = local.supervisor;
    const what = `scaling ${service} by its load`;
    local.assertOpen(what);
    await local.inTurn(service, async () => {
      const stored = catalog.get(service);
      if (stored === undefined) throw unknownService(`${what}: `, service, catalog);
      const { package: sha256 } = stored.releases.at(-1)!;
      if (roleOf(sha256) !== undefined) throw new CellError("FAILED_PRECONDITION", `${what}: it is a role`);
      const { rules: given, ...bounds } = change;
      const rules = rulesAfter(scaled.rules.rulesOf(stored), given);
      assertTarget(what, modeOf(rules, false));
      const replicas = scaled.rules.fixedAfter(service) ?? stored.replicas;
      const settings = settingsAfter({ ...stored, replicas }, { service, package: sha256, mode: "deploy", ...bounds });
      const idleMemoryBytes = given.memoryTargetBytes === undefined ? undefined : scaled.idleMemoryBytes(service);
      assertRulesFit(rules, {
        schema: await packageSchema(sha256),
        maxReplicas: settings.maxReplicas,
        idleMemoryBytes,
      });
      local.store.configure(service, { ...settings, cpuTarget: rules.cpuTarget });
      try {
        scaled.rules.set(service, rules, undefined);
      } finally {
        local.supervisor.reload(service);
      }
    });
  }

  reportLoad(instance: string, pid: number, sample: LoadSample): Promise<void> {
    const id = parseInstanceId(instance);
    if (id !== undefined) this.local.supervisor.scaled.onReport(id.service, pid, sample);
    return Promise.resolve();
  }
}

function assertTarget(what: string, mode: ScalingReport["mode"]): void {
  if (mode !== "manual") return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${what}: it has no target. Write one below [cell.biology] in cell.toml, such as cpu_target = "70%", and deploy it again.`,
    { data: { started: false } },
  );
}
