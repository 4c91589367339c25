import type { KeepAnswer, SecretsApi, SecretSetting, SecretStatus } from "../../../service/agent_api/mod.ts";
import { answerWithin, CellError, orElse, SECOND, stageSuffix } from "../../../base/mod.ts";
import type { Reader } from "../../../fleet/artifacts/mod.ts";
import type { DesiredStateEditor } from "../../../fleet/mod.ts";
import { assertUserServiceName } from "../../../host/home/mod.ts";
import { packageManifest, programSettings } from "../../../package/mod.ts";
import { changeSecrets, type LocalServices, missingSecrets, type SecretValues } from "../../services/mod.ts";
import type { ReleaseCode } from "../../../state/mod.ts";
import { unconfinedError } from "../../../service/mod.ts";
import { actingPerson } from "../../../service/people/mod.ts";
import { assertOwnWaiting } from "../orders/confine_release.ts";
import { deployedByHand } from "../orders/takeover.ts";
import { assertKeepsLogins, type DatabaseParts } from "./databases_service.ts";

/** How long the removal of a secret waits for the package that says whether the service requires it. */
const DOWNLOAD_MS_MAX = 3 * SECOND;

/** The parts of the agent that `SecretsService` uses. */
export interface SecretsParts extends DatabaseParts {
  readonly editor: DesiredStateEditor;
}

/** Answers the agent's methods for secrets. */
export class SecretsService implements SecretsApi {
  constructor(private readonly local: LocalServices, private readonly parts: SecretsParts) {}

  async setSecrets(service: string, settings: SecretSetting[]): Promise<KeepAnswer | null> {
    assertUserServiceName(service);
    const { local, parts: { fleet } } = this;
    const isLimited = actingPerson() !== undefined;
    const secrets = settings.map(({ name, value }) => ({ name, value: value ?? undefined }));
    if (secrets.length === 0 || new Set(secrets.map(({ name }) => name)).size < secrets.length) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `changing the secrets of ${service}: expected at least one, and each once`,
      );
    }
    const isOwn = await deployedByHand(local, fleet, service) !== undefined;
    if (isOwn && isLimited) throw unconfinedError(service, "changing its secrets");
    await assertKeepsLogins(local, this.parts, service, settings, (one) => this.secrets(one));
    if (isOwn) {
      const answer = await changeSecrets(local, service, secrets);
      return await this.#warned(answer, secrets, local.supervisor.deployed.get(service)?.releases.at(-1));
    }
    const keepsNothing = await fleet.informed() === undefined && local.store.service(service) === undefined;
    if (!keepsNothing) return await this.#amend(service, secrets, isLimited);
    await local.withLock(service, () => this.#setAside(service, secrets, isLimited));
    return null;
  }

  async secrets(service: string): Promise<SecretStatus[]> {
    assertUserServiceName(service);
    const { fleet } = this.parts;
    // The names of secrets and their recipient nodes are not confidential, so accept a release that any node has
    // written.
    const kept = (await fleet.informed())?.view.plan(service)?.releases[0];
    const own = (await deployedByHand(this.local, fleet, service))?.releases.at(-1);
    const release = own === undefined ? kept : { package: own.package, settings: own.marks.sealed };
    if (release !== undefined && release.settings === undefined) return [];
    const { manager, self } = this.parts.artifacts;
    const secrets = await manager.settings.secretsOf(service, release && { ...release, service });
    const nodes = [self, ...fleet.nodes().map(({ id, name, spec }) => ({ id, name, sealKey: spec?.sealKey }))];
    // Also match a node by its encryption key: a machine keeps that key, but gets a new id, when it founds a cluster.
    const memberOf = ({ id, sealKey }: Reader) =>
      nodes.find((node) =>
        (id !== "" && node.id === id) || (node.sealKey !== undefined && Buffer.compare(node.sealKey, sealKey) === 0)
      );
    const manifest = release && orElse(() => packageManifest(release.package), undefined);
    const required = manifest ? [...manifest.secrets ?? [], programSettings(manifest).http?.password] : [];
    return secrets.map(({ name, setAtMs, setBy, readers }) => ({
      name,
      setAt: new Date(setAtMs),
      setBy,
      readers: [...new Set(readers.flatMap((reader) => memberOf(reader)?.name ?? []))].sort(),
      exposedTo: readers.filter((reader) => memberOf(reader) === undefined).map(({ name }) => name).sort(),
      ...required.includes(name) && { isRequired: true },
    }));
  }

  dropStageSecrets(stage: string): Promise<number> {
    const { settings } = this.parts.artifacts.manager;
    return Promise.resolve(settings.dropAllWaiting((service) => stageSuffix(service) === stage));
  }

  /**
   * Changes the secrets of a service that the cluster manages. If the service has no release yet, stores them for its
   * first release.
   */
  async #amend(service: string, secrets: SecretValues, isLimited: boolean): Promise<KeepAnswer | null> {
    const { fleet, editor, artifacts } = this.parts;
    await fleet.opened(`changing a secret of ${service}`);
    const answer = await editor.amend(
      service,
      secrets.map(({ name }) => name),
      (current, atMs) =>
        artifacts.change(current, { before: current, secrets: secrets.map((one) => ({ ...one, atMs })) }),
      () => this.#setAside(service, secrets, isLimited),
    );
    const current = fleet.current(service);
    if (answer === null || current === undefined || secrets.every(({ value }) => value !== undefined)) return answer;
    // A node without a replica may lack the package. The change is made, so a failed download only costs the warning.
    const download = artifacts.obtain({ ...current, settings: undefined }, { trustsStored: true });
    await answerWithin(download.catch(() => {}), DOWNLOAD_MS_MAX);
    return await this.#warned(answer, secrets, { ...current, env: {}, marks: { sealed: current.settings } });
  }

  async #setAside(service: string, secrets: SecretValues, isLimited: boolean): Promise<void> {
    assertOwnWaiting(this.parts.artifacts, service);
    await this.parts.artifacts.manager.settings.setWaiting(service, secrets, isLimited);
  }

  /** Adds a warning for each of the `changed` secrets that the new release requires and now lacks. */
  async #warned(
    answer: KeepAnswer,
    changed: SecretValues,
    release: Pick<ReleaseCode, "package" | "env" | "marks"> | undefined,
  ): Promise<KeepAnswer> {
    const { service, warnings } = answer;
    const missing = release === undefined ? [] : await missingSecrets(this.local.sealed, service, release);
    const removed = missing.filter(({ name }) => changed.some((secret) => secret.name === name));
    return { ...answer, warnings: [...warnings, ...removed.map(({ text }) => `${service}: ${text}`)] };
  }
}
