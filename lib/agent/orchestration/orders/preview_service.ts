import type {
  DeployPreview,
  KeepRequest,
  PreviewApi,
  ScaledDeployRequest,
  ServiceGuards,
} from "../../../service/agent_api/mod.ts";
import { decodeRules } from "../../../service/scaling_rules/mod.ts";
import { CellError, isMachineTerm, orElse } from "../../../base/mod.ts";
import type { Variables } from "../../../fleet/artifacts/mod.ts";
import { isPinned, isPinnedTo, type ReleaseArtifacts, type Sizing } from "../../../fleet/mod.ts";
import { packageManifest, packageSchema } from "../../../package/mod.ts";
import { compareServedSchemas } from "../../../service/proxy_protocol/mod.ts";
import type { AgentService } from "../../api/mod.ts";
import {
  comparedManifest,
  earlierRelease,
  forcedOverlapWarnings,
  type LocalServices,
  previewOf,
  previousOf,
  protectedRelease,
  type ServiceDescription,
} from "../../services/mod.ts";
import type { ReleaseCode } from "../../../state/mod.ts";
import type { SecretsParts } from "../secrets/secrets_service.ts";
import { UNREADABLE } from "../secrets/local_sealed_settings.ts";
import { deployedByHand } from "./takeover.ts";

/** A service before a deploy, with the names of its secrets. */
type Current = ServiceDescription & { readonly secrets: readonly string[] };

type RolledRelease = Pick<ReleaseCode, "package" | "env" | "marks">;

/** Answers the methods of `PreviewApi` that concern deploys from files, to this node or to the cluster. */
export class PreviewService implements Omit<PreviewApi, "previewInstall"> {
  constructor(
    private readonly local: LocalServices,
    private readonly node: Pick<AgentService, "preview">,
    private readonly parts: SecretsParts,
  ) {}

  async previewDeploy(request: ScaledDeployRequest, canary?: number): Promise<DeployPreview> {
    return await (await this.parts.fleet.isKept(request.service)
      ? this.previewKeep({ ...request, canary })
      : this.node.preview({ ...request, ...canary !== undefined && { canary } }));
  }

  async previewKeep(given: KeepRequest): Promise<DeployPreview> {
    const request = await this.parts.editor.confined(given);
    const { service } = request;
    const { size, sizing, tried, variables } = await this.parts.editor.check(request);
    const current = await this.#keptRelease(service);
    const here = this.#deployedHere(service);
    // Take `predatesSandbox` from this node's copy of the service, since the cluster's records do not have it.
    const marks = { predatesSandbox: here?.marks.predatesSandbox };
    const before: Current | undefined = current === undefined || size === undefined ? await this.#takenOver(service) : {
      ...describeSize(size),
      package: current.package,
      marks,
      env: await this.#variablesOf({ ...current, settings: tried?.settings }),
      secrets: await this.local.sealed.secretNames(service, current.settings),
    };
    const env = variables.env ?? before?.env ?? {};
    const waiting = current === undefined && request.env ? await this.local.sealed.waiting(service) : undefined;
    const after = { ...describeSize(sizing), package: request.package, env, marks };
    const preview = previewOf(service, before, after, {
      secrets: [
        ...new Set([...before?.secrets ?? [], ...waiting ? await this.local.sealed.secretNames(service, waiting) : []]),
      ],
      dropsUntried: request.env === undefined && current !== undefined &&
        !Bun.deepEquals(env, await this.#variablesOf(current)),
    });
    // Check the sandbox only if the service runs here. Other nodes lack the package, and this node may get no replica.
    const isHere = here !== undefined || isPinnedTo(sizing, this.parts.fleet.view?.self.id ?? "");
    const sandbox = !isHere ? undefined : orElse(() => this.local.supervisor.sandboxes?.choose(after), undefined);
    const isMarked = request.package !== given.package;
    const isNewlyConfined = isMarked && before !== undefined &&
      !orElse(() => packageManifest(before.package).isConfined, false);
    const warnings = [
      ...preview.warnings ?? [],
      ...variables.warnings,
      ...isNewlyConfined
        ? [`${service} is confined from now on, also after an admin's deploy: cell help guide confinement`]
        : [],
      ...forcedOverlapWarnings(before?.package, request),
    ];
    const isDown = isPinned(sizing) && this.local.supervisor.core.service(service)?.state === "down";
    return {
      ...preview,
      ...warnings.length > 0 && { warnings },
      sandboxWarnings: [...sandbox?.warnings ?? []],
      isDown,
      ...isMarked && { confinedPackage: request.package },
    };
  }

  async previewRollback(service: string, to?: number): Promise<DeployPreview> {
    const { sealed } = this.local;
    const { current, earlier, warnings } = await this.#rollbackOf(service, to);
    const describe = async (release: RolledRelease): Promise<ServiceDescription> => (
      { ...release, env: await sealed.variablesOf(service, release), settings: {} }
    );
    const secrets = await sealed.secretNames(service, current.marks.sealed);
    const changed = previewOf(service, await describe(current), await describe(earlier), { secrets });
    const preview = { ...changed, warnings: [...warnings, ...changed.warnings ?? []] };
    // The preview shows the settings of an unreadable package as unknown.
    if (comparedManifest(current.package) === undefined) return preview;
    const schema = await packageSchema(earlier.package);
    const paths = compareServedSchemas(await packageSchema(current.package), schema)
      .filter(({ compatible }) => !compatible).map(({ path }) => path);
    return paths.length === 0 ? preview : { ...preview, breaks: { species: schema.species, paths } };
  }

  async guards(service: string): Promise<ServiceGuards | null> {
    const here = this.#deployedHere(service);
    const release = await this.#keptRelease(service) ?? (here?.marks.origin === undefined ? here : undefined);
    const manifest = release && orElse(() => packageManifest(release.package), undefined);
    if (manifest === undefined) return null;
    const { allow, capsid } = manifest;
    return { ...allow && { allow }, ...capsid && { capsid } };
  }

  sandboxWarnings(service: string): Promise<string[]> {
    const release = this.#deployedHere(service);
    return Promise.resolve([...(release && this.local.supervisor.sandboxes?.choose(release))?.warnings ?? []]);
  }

  /** Returns the release that a rollback replaces, and the one that it brings back with the present protections. */
  async #rollbackOf(
    service: string,
    to: number | undefined,
  ): Promise<{ current: RolledRelease; earlier: RolledRelease; warnings: readonly string[] }> {
    const { fleet, editor } = this.parts;
    const stored = await deployedByHand(this.local, fleet, service);
    if (stored !== undefined) {
      const { earlier, warnings } = await protectedRelease(stored, earlierRelease(stored, to));
      return { current: previousOf(stored.releases, earlier)!, earlier, warnings };
    }
    const current = await this.#keptRelease(service);
    const changes = fleet.view?.services;
    if (current === undefined || changes === undefined) {
      throw new CellError("NOT_FOUND", `rolling ${service} back: it has no release here or in the cluster`);
    }
    const { earlier, warnings } = await editor.protectedRelease(changes, service, changes.earlier(service, to));
    const codeOf = (one: Pick<ReleaseArtifacts, "package" | "settings">): RolledRelease => ({
      package: one.package,
      env: {},
      marks: { sealed: one.settings },
    });
    return { current: codeOf(current), earlier: codeOf(earlier), warnings };
  }

  /** Describes this node's own service, which the first release in the cluster replaces. */
  async #takenOver(service: string): Promise<Current | undefined> {
    const active = this.local.store.service(service)?.releases.findLast(({ role }) => role === "active");
    return active && {
      ...this.#deployedHere(service)!,
      env: await this.local.sealed.variablesOf(service, active),
      secrets: await this.local.sealed.secretNames(service, active.marks.sealed),
    };
  }

  #deployedHere(service: string): ServiceDescription | undefined {
    const stored = this.local.store.service(service);
    return stored && { ...stored.releases.at(-1)!, settings: stored };
  }

  /** The cluster's release of a service. Its package is fetched unless all nodes that have it are off. */
  async #keptRelease(service: string): Promise<ReleaseArtifacts | undefined> {
    const { fleet } = this.parts;
    const release = await fleet.isKept(service) ? fleet.current(service) : undefined;
    if (release !== undefined) await this.parts.artifacts.obtain({ ...release, settings: undefined }).catch(() => {});
    return release;
  }

  async #variablesOf(release: ReleaseArtifacts): Promise<Variables> {
    return await this.parts.artifacts.manager.settings.variablesOf(release).catch(() => undefined) ?? UNREADABLE;
  }
}

function describeSize(size: Sizing): Pick<ServiceDescription, "settings" | "cluster"> {
  const where = size.where.filter((condition) => !isMachineTerm(condition));
  const { keep, spread, replaceAfterMs, isReplaceAfterSet, minReplicas, maxReplicas, idleMs, policy } = size;
  return {
    settings: {
      ...isPinned(size) && typeof keep === "number" && { replicas: keep },
      ...minReplicas !== undefined && { minReplicas },
      ...idleMs !== undefined && { idleMs },
      maxReplicas,
      rules: decodeRules(policy).rules,
    },
    cluster: isPinned(size) ? undefined : {
      keep,
      spread: spread === "node" ? undefined : spread,
      where: where.length === 0 ? undefined : where,
      replaceAfterMs: isReplaceAfterSet ? replaceAfterMs : undefined,
    },
  };
}
