import type { Origin } from "../../service/agent_api/mod.ts";
import type { Package } from "../../project/package/mod.ts";

/**
 * A package as it counts on this node. An installed one has the name that it was installed under, and is not public: only the
 * node's owner opens it to other clusters.
 */
export function installedPackage(opened: Package, name: string, origin: Origin | undefined): Package {
  if (origin === undefined) return opened;
  const { isPublic: _, ...manifest } = opened.manifest;
  return { ...opened, manifest: { ...manifest, service: name }, schema: { ...opened.schema, name } };
}
