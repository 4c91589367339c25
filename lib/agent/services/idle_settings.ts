import { nameList } from "../../base/mod.ts";
import { claimedHosts, type PackageManifest, programSettings, publicPortsOf } from "../../package/mod.ts";
import type { Origin } from "../../service/agent_api/mod.ts";

/** The facts that decide whether the settings by which a deploy opens its service take effect. */
export interface OpeningFacts {
  readonly service: string;
  readonly manifest: Pick<PackageManifest, "isPublic" | "allow" | "settings">;
  /** The origin that the release keeps, because its package was installed from the registry before. */
  readonly keptOrigin: Origin | undefined;
  readonly isNetworkOff: boolean;
}

/** Warns of the settings that would open a service to others, but have no effect after this deploy. */
export function idleSettingWarnings({ service, manifest, keptOrigin, isNetworkOff }: OpeningFacts): string[] {
  if (keptOrigin === undefined) {
    const advice = "Turn it on with cell token create, and run cell deploy dht";
    return manifest.isPublic && isNetworkOff
      ? [`public = true has no effect while this node's network is off. ${advice}`]
      : [];
  }
  const idle = [
    ...manifest.isPublic ? ["public = true"] : [],
    ...manifest.allow?.includes("*@*") ? ['allow = ["*@*"]'] : [],
    ...claimedHosts(programSettings(manifest).http).filter((host) => !keptOrigin.hosts?.includes(host)).map((host) =>
      `the host ${host}`
    ),
    ...publicPortsOf(manifest).filter((port) => !keptOrigin.ports?.includes(port)).map((port) => `port ${port}`),
  ];
  if (idle.length === 0) return [];
  return [
    `this package is installed from the registry and stays so, which leaves ${nameList(idle)} without effect. ` +
    `To run it as your own code: cell rm ${service}, and deploy again`,
  ];
}
