import { nameList } from "../../base/mod.ts";
import { isAllowed, parseAccessList } from "../../service/mod.ts";
import type { PackageManifest } from "../format/mod.ts";
import { programSettings } from "./program_settings.ts";

/** The warnings for a release that opens the ports `opened` of its `[cell.ports]`. */
export function portWarnings(
  service: string,
  manifest: Pick<PackageManifest, "settings" | "allow">,
  opened: readonly number[],
): string[] {
  if (opened.length === 0) return [];
  const { ports = {}, image } = programSettings(manifest);
  const named = `port ${nameList(opened.map(String))}`;
  const warnings: string[] = [];
  if (manifest.allow !== undefined && !isAllowed(parseAccessList(manifest.allow), "gateway")) {
    warnings.push(`${service} refuses all visitors of ${named}, because [cell.access] allow lacks "gateway"`);
  }
  // An image has its own network, in which the gateway's port is free.
  if (image !== undefined) return warnings;
  for (const port of opened.filter((port) => Object.values(ports).includes(port))) {
    warnings.push(
      `${service} cannot run on a public node, where it and the gateway both need port ${port}. ` +
        'Have it listen at another port, or at "{port}"',
    );
  }
  return warnings;
}
