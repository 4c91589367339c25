import type { DeployPreview } from "../../service/agent_api/mod.ts";

/** The keys of `[cell.http]` that keep a site private. */
const GUARDS = ["password", "allow_from"] as const;
export type SiteGuard = typeof GUARDS[number];

/** Decides whether a site may lose these guards, and throws if not. */
export type ConfirmOpening = (service: string, lost: readonly SiteGuard[]) => Promise<void>;

/**
 * Calls `confirm` if the rollback of this preview takes a guard from a site, or admits other addresses. Unlike a deploy, a rollback shows its user no
 * `cell.toml`, and a warning would come when the visitors are in already.
 */
export async function confirmIfSiteOpens(
  { service, changes }: Pick<DeployPreview, "service" | "changes">,
  confirm: ConfirmOpening,
): Promise<void> {
  const lost = GUARDS.filter((name) => changes.some((change) => change.key === `http.${name}` && opens(name, change)));
  if (lost.length > 0) await confirm(service, lost);
}

function opens(guard: SiteGuard, { before, after }: DeployPreview["changes"][number]): boolean {
  if (after === null) return true;
  if (guard !== "allow_from" || before === null) return false;
  const admitted = JSON.parse(before) as string[];
  return (JSON.parse(after) as string[]).some((range) => !admitted.includes(range));
}
