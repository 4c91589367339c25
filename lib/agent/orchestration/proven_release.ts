import { orElse } from "../../base/mod.ts";
import type { Variables } from "../../fleet/artifacts/mod.ts";
import { openingTimeMs, packageManifest, programSettings, releaseSettings } from "../../package/mod.ts";
import { PROVEN_VARIABLE } from "../../service/agent_api/mod.ts";
import type { ReleaseCode, StoredRelease } from "../../state/mod.ts";

/** Returns `PROVEN_VARIABLE` if it applies. `isRollingOut` is undefined unless the cluster tries the release. */
export function provenVariables(
  { package: sha256, role, createdAt = new Date() }: ReleaseCode & Partial<StoredRelease>,
  isRollingOut: boolean | undefined,
): Variables {
  const manifest = orElse(() => packageManifest(sha256), undefined);
  if (manifest === undefined) return {};
  const { health, ports } = programSettings(manifest);
  if (health === undefined && ports === undefined) return {};
  // A first release is active at once, so only its age tells that its deploy has ended.
  const startMs = releaseSettings(manifest).startTimeoutMs + openingTimeMs(manifest);
  const isOld = role === "active" && Date.now() - createdAt.getTime() > startMs;
  return isRollingOut === false || isOld ? { [PROVEN_VARIABLE]: "1" } : {};
}
