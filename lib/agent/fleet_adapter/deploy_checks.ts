import { existsSync } from "node:fs";
import type { KeepRequest } from "../../service/agent_api/mod.ts";
import { CellError, counted, programsIn } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import type { DeployPort, Release, ReleaseArtifacts, RuleCheck } from "../../cluster/fleet/mod.ts";
import { assertUserServiceName } from "../../host/home/mod.ts";
import {
  assertStaysWritable,
  conditionsOfPackage,
  packageManifest,
  packagePath,
  packageSchema,
  roleOf,
} from "../../project/package/mod.ts";
import { parseSchema } from "../../schema/mod.ts";
import { compareServedSchemas } from "../../service/proxy_protocol/mod.ts";
import { codeOf, type LocalServices, waitForSecretsTrial } from "../services/mod.ts";
import { checkBounds } from "../deployed/mod.ts";
import { UNREADABLE } from "./local_sealed_settings.ts";
import { hasData } from "./service_files.ts";
import { assertRulesFit } from "../autoscaler/mod.ts";

/** Checks a deploy to the cluster as one to this node is checked. */
export class DeployChecks implements DeployPort {
  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly fetchPackage: (service: string, sha256: string) => Promise<void>,
  ) {}

  async inspect(request: KeepRequest): Promise<string> {
    const { service } = request;
    this.local.assertOpen(`deploying ${service}`);
    assertUserServiceName(service);
    checkBounds(request);
    const { species } = await codeOf(request, "kept");
    if (request.keep === "exactly-one" && roleOf(request.package) !== undefined) {
      throw new CellError("INVALID_ARGUMENT", `keeping ${service}: a role cannot be kept as exactly-one`);
    }
    await this.local.roles.assertFits(request, this.local.supervisor.deployed.get(service));
    await waitForSecretsTrial(this.local.supervisor, service);
    await this.assertHostsFree(service, request.package);
    return species;
  }

  async conditionsOf(release: Omit<ReleaseArtifacts, "where">, env?: KeepRequest["env"]): Promise<string[]> {
    const { service, package: sha256, settings: sealed } = release;
    const manifest = await this.#manifestOf(service, sha256);
    const conditions = conditionsOfPackage(manifest, env);
    if (env !== undefined || programsIn(conditions).length === 0) return conditions;
    const kept = await this.local.sealed.variablesOf(service, { env: {}, marks: { sealed } });
    // Variables that this node cannot read may have a PATH.
    return conditionsOfPackage(manifest, Bun.deepEquals(kept, UNREADABLE) ? { PATH: "" } : kept);
  }

  assertHostsFree(service: string, sha256: string): Promise<void> {
    return this.local.sites.assertFree(service, sha256);
  }

  /** `species` names the schema of a package that this node may not hold. */
  async ruleCheck(service: string, sha256: string, species?: string): Promise<RuleCheck> {
    const { deployed, scaled } = this.local.supervisor;
    const isHere = deployed.get(service)?.releases.at(-1)?.package === sha256;
    const schema = isHere || species === undefined
      ? await packageSchema(sha256)
      : parseSchema(JSON.parse(await this.cluster.overview.speciesSchema(species)));
    const idleMemoryBytes = isHere ? scaled.idleMemoryBytes(service) : undefined;
    return (rules, maxReplicas) => assertRulesFit(rules, { schema, maxReplicas, idleMemoryBytes });
  }

  /** A schema that no live node has belongs to no instance that callers could be using. */
  async assertCompatible({ service, package: sha256 }: KeepRequest, current: Release | undefined): Promise<void> {
    const { overview } = this.cluster;
    const schema = await packageSchema(sha256);
    const manifest = packageManifest(sha256);
    if (current !== undefined && manifest.tree?.writable !== undefined) {
      const before = await this.#manifestOf(service, current.package).catch(() => undefined);
      if (before !== undefined) assertStaysWritable(before, manifest);
    }
    const running = current === undefined
      ? (await overview.instances(service)).map(({ species, release }) => ({ species, number: release }))
      : [current];
    if (running.some(({ species }) => species === schema.species)) return;
    for (const { species, number } of new Map(running.map((one) => [one.species, one])).values()) {
      const text = await overview.speciesSchema(species).catch(() => undefined);
      const changes = text === undefined ? [] : compareServedSchemas(parseSchema(JSON.parse(text)), schema);
      const breaking = changes.filter(({ compatible }) => !compatible).length;
      if (breaking === 0) continue;
      throw new CellError(
        "FAILED_PRECONDITION",
        `replacing ${service}: ${counted(breaking, "change breaks", "changes break")} its callers. ` +
          "Deploy it under another name, or replace it nevertheless with --force.",
        { data: { changes, release: number } },
      );
    }
  }

  environmentOf(service: string): Readonly<Record<string, string>> | undefined {
    const release = this.local.supervisor.deployed.get(service)?.releases.findLast(({ role }) => role === "active");
    return Object.keys(release?.env ?? {}).length > 0 ? release!.env : undefined;
  }

  sealedOf(service: string): ReturnType<DeployPort["sealedOf"]> {
    const release = this.local.store.service(service)?.releases.findLast(({ role }) => role === "active");
    const { sealed, kept } = release?.marks ?? {};
    return sealed === undefined ? undefined : { settings: sealed, isMarked: kept !== undefined };
  }

  hasData(service: string): boolean {
    return hasData(service);
  }

  names(): string[] {
    return this.local.supervisor.deployed.all().map(({ name }) => name);
  }

  async #manifestOf(service: string, sha256: string): Promise<ReturnType<typeof packageManifest>> {
    if (!existsSync(packagePath(sha256))) await this.fetchPackage(service, sha256);
    return packageManifest(sha256);
  }
}
