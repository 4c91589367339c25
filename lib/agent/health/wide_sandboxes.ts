import { orElse } from "../../base/mod.ts";
import { packageManifest, roleOf } from "../../package/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";

/** The part of a deployed service that decides its sandbox. */
export interface DeployedReleases {
  readonly name: string;
  readonly releases: readonly Pick<StoredRelease, "package" | "marks">[];
}

/**
 * A finding for each of the owner's services that can read the owner's files although its cell.toml does not say so.
 * `runsBare` says whether an instance of a service runs without any sandbox. Other systems than Linux have none.
 */
export function wideSandboxes(
  services: readonly DeployedReleases[],
  runsBare: (service: string) => boolean,
  platform: string = process.platform,
): KnownFinding[] {
  if (platform !== "linux") return [];
  return services.flatMap(({ name, releases }): KnownFinding[] => {
    const settings = releases.filter((one) => one.marks.origin === undefined && roleOf(one.package) === undefined)
      .flatMap((one) => orElse(() => [packageManifest(one.package)], []))
      .filter(({ image, capsid }) => image === undefined && capsid?.sandbox !== "off").map(({ capsid }) => capsid);
    if (settings.length === 0) return [];
    if (runsBare(name)) {
      const text = `${name} runs without a sandbox, so it can read this node's keys. cell doctor says what adds one`;
      return [{ code: "sandbox-missing", service: name, text }];
    }
    if (!settings.includes(undefined)) return [];
    const text = `${name} can read all files of this node's user, such as ~/.ssh, until its next deploy. ` +
      "List the paths that it needs in read and write below [cell.capsid], and deploy it";
    return [{ code: "sandbox-missing", service: name, text }];
  });
}
