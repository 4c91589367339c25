import { orElse, plainName } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";

/** The application of a service's package; undefined if this node lacks it. A service outside of all is its own. */
export function packagedAppOf(service: string, sha256: string | undefined): string | undefined {
  const manifest = sha256 === undefined ? undefined : orElse(() => packageManifest(sha256), undefined);
  return manifest && (manifest.app?.name ?? plainName(service, manifest.stage?.name));
}
