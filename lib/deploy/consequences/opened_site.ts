import { CellError } from "../../base/mod.ts";
import type { DeployPreview } from "../../service/agent_api/mod.ts";

/** The keys of `[cell.http]` that keep a site private. */
const GUARDS = ["password", "allow_from"];

/**
 * Throws FAILED_PRECONDITION if the rollback of this preview takes a guard from a site. Unlike a deploy, a rollback
 * shows its user no `cell.toml`, and a warning would come when the visitors are in already.
 */
export function assertSiteStaysPrivate({ service, changes }: DeployPreview): void {
  const lost = GUARDS.filter((name) => changes.some(({ key, after }) => key === `http.${name}` && after === null));
  if (lost.length === 0) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `rolling ${service} back: the site would lose ${lost.join(" and ")}, so nothing was changed. ` +
      "To keep it private, deploy the earlier code with the present [cell.http]. To open it, add --force",
  );
}
