import { existsSync } from "node:fs";
import type { KeepRequest } from "../../../service/agent_api/mod.ts";
import { CellError, counted, orElse, plainName, programsIn, stageSuffix } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import {
  type DeployPort,
  type Fleet,
  hasHadGrants,
  hasLeftFiles,
  markLeftFiles,
  type Release,
  type ReleaseArtifacts,
  type RuleCheck,
} from "../../../fleet/mod.ts";
import { assertServiceName, assertUserServiceName } from "../../../host/home/mod.ts";
import {
  assertDatabasesArrive,
  assertHasProgram,
  assertRunsHere,
  assertStaysWritable,
  conditionsOfPackage,
  packageManifest,
  packagePath,
  packageSchema,
  releaseSettings,
  roleOf,
} from "../../../package/mod.ts";
import { parseSchema, type Schema } from "../../../schema/mod.ts";
import { compareServedSchemas, MOVED_NAMES_ADVICE } from "../../../service/proxy_protocol/mod.ts";
import {
  assertCanaryRequest,
  assertKeepsFiles,
  assertMayStart,
  codeOf,
  comparedManifest,
  idleSettingWarnings,
  type LocalServices,
  type ProtectedPackage,
  protectedPackage,
  type RequestVariables,
  variablesOfRequest,
  waitForSecretsTrial,
} from "../../services/mod.ts";
import { checkBounds, unknownServiceError } from "../../deployed/mod.ts";
import { UNREADABLE } from "../secrets/local_sealed_settings.ts";
import type { ImageProofs } from "../images/image_proofs.ts";
import type { FleetArtifacts } from "./fleet_artifacts.ts";
import type { ServiceFiles } from "./service_files.ts";
import { assertRulesFit } from "../../autoscaler/mod.ts";
import type { StoredRelease } from "../../../state/mod.ts";
import { actingPerson, type Person } from "../../../service/people/mod.ts";
import {
  assertOwnHosts,
  assertOwnWaiting,
  assertUnreserved,
  confinedEarlierPackage,
  confinedPackage,
  unknownConfinementError,
} from "./confine_release.ts";

/** Validates a deploy to the cluster with the same checks as a deploy to this node. */
export class DeployChecks implements DeployPort {
  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly fleet: Fleet,
    private readonly artifacts: Pick<FleetArtifacts, "manager" | "waitingAuthors">,
    private readonly files: ServiceFiles,
    private readonly proofs: Pick<ImageProofs, "assertProved">,
  ) {
    cluster.answer({
      dataFiles: async (_caller, service, disposable) => {
        assertServiceName(service);
        const file = await files.find(service, disposable);
        return file === null ? [] : [file.toWellFormed()];
      },
    });
  }

  async confine(request: KeepRequest): Promise<KeepRequest> {
    const { service, package: sha256 } = request;
    const person = actingPerson();
    const current = await this.fleet.isKept(service) ? this.fleet.current(service) : undefined;
    // An admin's release inherits the variables and files that a person has left, so it inherits the mark too.
    const inherits = current ? await this.isConfined(service, current.package) : this.hasLeftovers(service);
    if (person === undefined && !inherits) return request;
    if (current === undefined) assertOwnWaiting(this.artifacts, service);
    if (current === undefined && person !== undefined) await this.#assertUnreserved(person, service);
    return { ...request, package: await confinedPackage(sha256) };
  }

  async assertOwnImages(sha256: string): Promise<void> {
    const person = actingPerson();
    if (person !== undefined) await this.proofs.assertProved(person, sha256);
  }

  hasLeftovers(service: string): boolean {
    const { view } = this.fleet;
    const own = this.#activeHere(service);
    const mayBeConfined = view !== undefined && hasHadGrants(view);
    return (this.artifacts.waitingAuthors(service) ?? "admins") !== "admins" ||
      (own !== undefined && orElse(() => packageManifest(own.package).isConfined === true, mayBeConfined)) ||
      (view !== undefined && hasLeftFiles(view, service));
  }

  async confineEarlier(service: string, sha256: string): Promise<string> {
    await this.#manifestOf(service, sha256);
    return await confinedEarlierPackage(sha256);
  }

  markLeftFiles(service: string, before: "release" | "removal"): void {
    markLeftFiles(this.fleet.view!, service, before);
  }

  async isConfined(service: string, sha256: string): Promise<boolean> {
    try {
      return (await this.#manifestOf(service, sha256)).isConfined === true;
    } catch (cause) {
      // A deploy may replace a lost package, unless it would run unconfined on a limited person's files and secrets.
      if (!hasHadGrants(this.fleet.view!)) return false;
      throw unknownConfinementError(service, cause);
    }
  }

  async #assertUnreserved(person: Person, service: string): Promise<void> {
    const { fleet } = this;
    const plain = plainName(service, stageSuffix(service));
    // The stages of a deployed service belong to those who may deploy them.
    if (person.grant.apps.includes(plain) || (plain !== service && fleet.current(plain) !== undefined)) return;
    const others = fleet.view!.names().filter((name) => !person.owns(name)).flatMap((name) =>
      fleet.current(name) ?? []
    );
    const manifests = await Promise.all(others.map((one) => this.#manifestOf(one.service, one.package)));
    assertUnreserved(person.grant, service, manifests);
  }

  async inspect(request: KeepRequest): Promise<string> {
    const { service } = request;
    this.local.assertOpen(`deploying ${service}`);
    assertUserServiceName(service);
    checkBounds(request);
    if (request.mode === "swap" && !await this.fleet.isKept(service) && !this.local.supervisor.deployed.get(service)) {
      const advice = " Deploy it first: cell deploy FILE";
      throw unknownServiceError(`swapping ${service}: `, service, this.local.supervisor.deployed, advice);
    }
    const { species, swap } = await codeOf(request, "kept");
    assertCanaryRequest(request, swap);
    // A built-in service (role) cannot have a canary. Roles restrict callers that run in a sandbox, and could not
    // recognize them behind the proxy that splits a canary's calls.
    if (request.canary !== undefined && roleOf(request.package) !== undefined) {
      throw new CellError("INVALID_ARGUMENT", `deploying a canary of ${service}: a role cannot have a canary`);
    }
    if (request.keep === "exactly-one" && roleOf(request.package) !== undefined) {
      throw new CellError("INVALID_ARGUMENT", `deploying ${service}: a role cannot be exactly-one`);
    }
    await this.local.roles.assertFits(request, this.local.supervisor.deployed.get(service));
    await waitForSecretsTrial(this.local.supervisor, service);
    await this.assertHostsFree(service, request.package, request.takesHostsFrom ?? []);
    return species;
  }

  async checkHere(request: KeepRequest, env: KeepRequest["env"]): Promise<string[]> {
    const { service, package: sha256 } = request;
    const manifest = packageManifest(sha256);
    const running = this.local.supervisor.deployed.get(service)?.releases.at(-1);
    assertRunsHere(manifest);
    await assertMayStart(request);
    const { sealed = await this.local.sealed.waiting(service), predatesSandbox } = running?.marks ?? {};
    const variables = env ?? await this.local.sealed.variablesOf(service, { env: {}, marks: { sealed } });
    // A secret may set another PATH.
    if (!(await this.local.sealed.secretNames(service, sealed)).includes("PATH")) assertHasProgram(manifest, variables);
    if (!request.force) assertKeepsFiles(request, running?.package, running?.package !== sha256);
    if (running?.package !== sha256) {
      const marks = manifest.capsid === undefined ? { predatesSandbox } : {};
      this.local.supervisor.sandboxes?.admit(service, { package: sha256, marks });
    }
    const isNetworkOff = this.cluster.network === undefined;
    return idleSettingWarnings({ service, manifest, keptOrigin: undefined, isNetworkOff })
      .map((line) => `${service}: ${line}`);
  }

  async variablesOf(request: KeepRequest, tried: Release | undefined): Promise<RequestVariables> {
    if (tried === undefined) return await this.#firstVariables(request);
    const { service } = request;
    const env = await this.artifacts.manager.settings.variablesOf({ ...tried, service }).catch(() => undefined);
    // Without the package, all variables count as given by options, so none is lost.
    const manifest = await this.#manifestOf(service, tried.package).catch(() => undefined);
    return variablesOfRequest(request, { env: env ?? UNREADABLE, lines: manifest?.variables });
  }

  /** The variables of a first release. It continues this node's own service of that name, if there is one. */
  async #firstVariables(request: KeepRequest): Promise<RequestVariables> {
    const { service } = request;
    const active = this.#activeHere(service);
    const env = active === undefined ? {} : await this.local.sealed.variablesOf(service, active);
    const variables = variablesOfRequest(request, {
      env,
      lines: active && comparedManifest(active.package)?.variables,
    });
    // A release inherits only sealed variables, so those in clear have to be given again.
    return Object.keys(active?.env ?? {}).length === 0
      ? variables
      : { ...variables, env: variables.env ?? active!.env };
  }

  #activeHere(service: string): StoredRelease | undefined {
    return this.local.store.service(service)?.releases.findLast(({ role }) => role === "active");
  }

  async conditionsOf(release: Omit<ReleaseArtifacts, "where">, env?: KeepRequest["env"]): Promise<string[]> {
    const { service, package: sha256, settings: sealed } = release;
    const manifest = await this.#manifestOf(service, sha256);
    const conditions = conditionsOfPackage(manifest, env);
    if (env !== undefined || programsIn(conditions).length === 0) return conditions;
    const kept = await this.local.sealed.variablesOf(service, { env: {}, marks: { sealed } });
    // If this node cannot decrypt the service's variables, assume that they set PATH.
    return conditionsOfPackage(manifest, Bun.deepEquals(kept, UNREADABLE) ? { PATH: "" } : kept);
  }

  async protect(service: string, earlier: string, present: readonly string[]): Promise<ProtectedPackage> {
    await this.#manifestOf(service, earlier);
    // `protectedPackage` passes over a package that no node can send.
    await Promise.allSettled(present.map((sha256) => this.#manifestOf(service, sha256)));
    return await protectedPackage(earlier, present);
  }

  async assertHostsFree(service: string, sha256: string, takesFrom: readonly string[] | "siblings"): Promise<void> {
    const person = actingPerson();
    if (person !== undefined) assertOwnHosts(person, sha256, await this.local.sites.allClaims());
    await this.local.sites.assertFree(service, sha256, undefined, takesFrom);
  }

  /**
   * Returns a function that validates scaling rules against a package's schema. If the package is not deployed here,
   * the schema is fetched from the cluster by its hash, `species`.
   */
  async ruleCheck(service: string, sha256: string, species?: string): Promise<RuleCheck> {
    const { deployed, scaled } = this.local.supervisor;
    const isHere = deployed.get(service)?.releases.at(-1)?.package === sha256;
    const schema = isHere || species === undefined
      ? await packageSchema(sha256)
      : parseSchema(JSON.parse(await this.cluster.overview.speciesSchema(species)));
    const idleMemoryBytes = isHere ? scaled.idleMemoryBytes(service) : undefined;
    return (rules, maxReplicas) => assertRulesFit(rules, { schema, maxReplicas, idleMemoryBytes });
  }

  /**
   * Throws if the new package is incompatible with the running releases. A schema that no live node has is skipped, since
   * no instance serves it.
   */
  async assertCompatible({ service, package: sha256 }: KeepRequest, kept: readonly Release[]): Promise<void> {
    const { overview } = this.cluster;
    const [current] = kept;
    const schema = await packageSchema(sha256);
    const manifest = packageManifest(sha256);
    if (current !== undefined && manifest.tree?.writable !== undefined && !this.#isOnlyHere(service)) {
      const before = await this.#manifestOf(service, current.package).catch(() => undefined);
      if (before !== undefined) assertStaysWritable(before, manifest);
      assertDatabasesArrive(before, manifest);
    }
    const running = current === undefined
      ? (await overview.instances(service)).map(({ species, release }) => ({ species, number: release }))
      : kept;
    const ofSpecies = running.filter(({ species }) => species === schema.species);
    const replaced = ofSpecies.length > 0 ? ofSpecies : running;
    for (const { species, number } of new Map(replaced.map((one) => [one.species, one])).values()) {
      const served = await this.#servedSchema(service, species, kept);
      const changes = served === undefined ? [] : compareServedSchemas(served, schema);
      const breaking = changes.filter(({ compatible }) => !compatible).length;
      if (breaking === 0) continue;
      throw new CellError(
        "FAILED_PRECONDITION",
        `replacing ${service}: ${counted(breaking, "change breaks", "changes break")} its callers. ` +
          (ofSpecies.length > 0
            ? MOVED_NAMES_ADVICE
            : "Keep the old species running with --parallel, or replace it nevertheless with --force."),
        { data: { changes, release: number, ...ofSpecies.length > 0 && { isSameSpecies: true } } },
      );
    }
  }

  sealedOf(service: string): ReturnType<DeployPort["sealedOf"]> {
    const { sealed, kept } = this.#activeHere(service)?.marks ?? {};
    return sealed === undefined ? undefined : { settings: sealed, isMarked: kept !== undefined };
  }

  async hasData(service: string): Promise<boolean> {
    return this.files.hasData(service) ?? await this.files.find(service) !== null;
  }

  async dataFile(service: string, node?: string, sha256?: string): Promise<string | null> {
    const disposable = sha256 === undefined ? [] : releaseSettings(packageManifest(sha256)).disposable;
    if (node === undefined) return await this.files.find(service, disposable);
    const agent = this.cluster.networkFor("asking another node").remoteNodes.agentOf(node);
    return (await agent.dataFiles(service, [...disposable]))[0] ?? null;
  }

  names(): string[] {
    return this.local.supervisor.deployed.all().map(({ name }) => name);
  }

  /**
   * Returns the schema that a species' callers rely on. The release's own package comes first, because the cluster's
   * cache may hold an earlier release of the species, whose parameters have other names.
   */
  async #servedSchema(service: string, species: string, kept: readonly Release[]): Promise<Schema | undefined> {
    const release = kept.find((one) => one.species === species);
    if (release !== undefined && existsSync(packagePath(release.package))) return await packageSchema(release.package);
    const text = await this.cluster.overview.speciesSchema(species).catch(() => undefined);
    return text === undefined ? await this.#sleepingSchema(service, species, kept) : parseSchema(JSON.parse(text));
  }

  /**
   * Returns the schema of an old species (earlier API version) that has no running instance but may still have callers.
   */
  async #sleepingSchema(service: string, species: string, kept: readonly Release[]): Promise<Schema | undefined> {
    const old = kept.slice(1).find((release) => release.species === species);
    if (old === undefined) return undefined;
    await this.#manifestOf(service, old.package);
    return await packageSchema(old.package);
  }

  /** Whether a service is pinned to this node alone, so that `checkHere` sees all its files. */
  #isOnlyHere(service: string): boolean {
    const pinned = this.fleet.desiredState(service)?.size.pinned ?? [];
    return pinned.length === 1 && pinned[0]!.node === this.fleet.view?.self.id;
  }

  async #manifestOf(service: string, sha256: string): Promise<ReturnType<typeof packageManifest>> {
    if (!existsSync(packagePath(sha256))) {
      await this.artifacts.manager.hold({ service, package: sha256, settings: undefined });
    }
    return packageManifest(sha256);
  }
}
