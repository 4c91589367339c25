import { effectiveUserId } from "../../host/sys/mod.ts";
import { addVisitorRoute } from "../../host/sys/namespaces/mod.ts";
import { packageManifest, programSettings } from "../../package/mod.ts";

/**
 * Under root, gives the machine the visitors' address before a program with `[cell.ports]` starts. The unit of
 * `cell setup` does that for a normal user, and an image has the address in its own network.
 */
export function routeVisitorsOf(sha256: string): void {
  if (process.platform !== "linux" || effectiveUserId() !== 0) return;
  const { ports, image } = programSettings(packageManifest(sha256));
  if (ports !== undefined && image === undefined) addVisitorRoute();
}
