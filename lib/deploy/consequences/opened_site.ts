import type { DeployPreview } from "../../service/agent_api/mod.ts";

/** The keys of `[cell.http]` that keep a site private. */
const GUARDS = ["password", "allow_from"] as const;
export type SiteGuard = typeof GUARDS[number];

/** Decides whether a site may lose these guards, and throws if not. */
export type ConfirmOpening = (service: string, lost: readonly SiteGuard[]) => Promise<void>;

/**
 * Calls `confirm` if the rollback of this preview takes a guard from a site. Unlike a deploy, a rollback shows its user no
 * `cell.toml`, and a warning would come when the visitors are in already.
 */
export async function confirmIfSiteOpens({ service, changes }: DeployPreview, confirm: ConfirmOpening): Promise<void> {
  const lost = GUARDS.filter((name) => changes.some(({ key, after }) => key === `http.${name}` && after === null));
  if (lost.length > 0) await confirm(service, lost);
}
