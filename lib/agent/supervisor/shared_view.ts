/** Decides which release's files a data folder shows to processes without a view of their own, and to the operator. */
import { orElse } from "../../base/mod.ts";
import { packageManifest, shareView, showsFiles, viewedPackage } from "../../package/mod.ts";
import type { StoredRelease, StoredService } from "../../state/mod.ts";

/** Updates a service's shared view after its releases have changed, or before the release `starting` runs its code. */
export function updateSharedView(service: StoredService | undefined, starting?: number): void {
  if (service === undefined) return;
  const shown = viewedPackage(service.name);
  const next = packageToShare(service.releases, shown, starting);
  if (next === undefined || next === shown) return;
  // The start of an instance reports a missing package.
  if (orElse(() => showsFiles(packageManifest(next)), false)) shareView(service.name, next);
}

/**
 * The view moves on when a newer release starts, which is after its `before_release`. It moves back only when the
 * release that it shows is given up, and never because an older one restarts.
 */
export function packageToShare(
  releases: readonly Pick<StoredRelease, "number" | "package" | "role">[],
  shown: string | undefined,
  starting: number | undefined,
): string | undefined {
  const next = releases.findLast((release) => release.package === shown || release.number === starting) ??
    releases.findLast(({ role }) => role === "active");
  return next?.package;
}
