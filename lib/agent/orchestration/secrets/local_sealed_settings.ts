import { existsSync } from "node:fs";
import type { SettingsChange, Variables } from "../../../fleet/artifacts/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { recordsFile, sealedFolder } from "../../../host/home/mod.ts";
import { type SealedPort, type SecretValues, UNREADABLE_NAME } from "../../services/mod.ts";
import type { ReleaseCode } from "../../../state/mod.ts";
import type { FleetArtifacts } from "../orders/fleet_artifacts.ts";

/** The placeholder for variables that this node cannot decrypt. */
export const UNREADABLE: Variables = { [UNREADABLE_NAME]: "" };

/**
 * Encrypts service settings for this node alone. It avoids `parts.artifacts` until there are settings, because the
 * first use creates the node's encryption key.
 */
export class LocalSealedSettings implements SealedPort {
  constructor(private readonly parts: { readonly fleet: Fleet; readonly artifacts: FleetArtifacts }) {}

  async waiting(service: string): Promise<string | undefined> {
    return existsSync(sealedFolder()) ? await this.#seal({ service, before: undefined }) : undefined;
  }

  endWaiting(service: string): void {
    this.parts.artifacts.endWaiting(service);
  }

  async withVariables(
    service: string,
    sealed: string | undefined,
    variablesOf: string | undefined,
  ): Promise<string | undefined> {
    if (sealed === variablesOf) return sealed;
    return await this.#seal({ service, before: setOf(service, sealed), envOf: setOf(service, variablesOf) });
  }

  /**
   * Returns `sealed` with `secrets` applied. If the files of `sealed` are lost, the result has only the new secrets, so
   * a user can repair the service.
   */
  withSecrets(service: string, sealed: string | undefined, secrets: SecretValues): Promise<string | undefined> {
    const isThere = sealed !== undefined && this.has(sealed);
    return this.#seal({ service, before: setOf(service, isThere ? sealed : undefined), secrets });
  }

  async variablesOf(service: string, { env, marks }: Pick<ReleaseCode, "env" | "marks">): Promise<Variables> {
    if (marks.sealed === undefined) return env;
    const { settings } = this.parts.artifacts.manager;
    return { ...env, ...await settings.variablesOf(setOf(service, marks.sealed)).catch(() => undefined) ?? UNREADABLE };
  }

  has(sealed: string): boolean {
    return this.parts.artifacts.manager.settings.has(sealed);
  }

  async secretNames(service: string, sealed: string | undefined): Promise<string[]> {
    if (sealed === undefined) return [];
    const secrets = await this.parts.artifacts.manager.settings.listedSecrets(setOf(service, sealed)).catch(() => []);
    return secrets.map(({ name }) => name);
  }

  /**
   * Deletes the encrypted settings that no release uses. Does nothing if this node has the cluster's service records,
   * because it then prunes them once it knows which settings the cluster needs.
   */
  prune(): void {
    const { fleet } = this.parts;
    if (fleet.view !== undefined || existsSync(recordsFile()) || !existsSync(sealedFolder())) return;
    this.parts.artifacts.manager.prune();
  }

  #seal(change: Omit<SettingsChange, "readers">): Promise<string | undefined> {
    const { manager, self } = this.parts.artifacts;
    return manager.settings.seal({ ...change, readers: [self] });
  }
}

/**
 * Wraps the hash of encrypted settings as a release's artifacts. The package hash is left empty, because it only
 * determines the order in which other nodes are asked for a missing settings file.
 */
function setOf(service: string, settings: string | undefined): NonNullable<SettingsChange["before"]> {
  return { service, package: "", settings };
}
