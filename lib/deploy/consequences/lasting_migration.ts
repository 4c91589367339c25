import { beforeReleaseOf, dataSettings, packageManifest } from "../../package/mod.ts";
import { type PreviewedRelease, report, type Reporter } from "../model/mod.ts";

/**
 * Reminds of the `before_release` of a release that has failed or was undone. The error may come from another node or
 * service, which knows nothing of that run.
 */
export function reportLastingMigration(context: Reporter, { built: { service }, request }: PreviewedRelease): void {
  const manifest = packageManifest(request.package);
  if (beforeReleaseOf(manifest) === undefined) return;
  const advice = dataSettings(manifest)?.backup === undefined
    ? ""
    : ". For the command that rewinds the data, see cell logs nucleus on the node that ran it";
  report(context, "data-not-rewound", service, `${service}: if before_release has run, its changes remain${advice}`);
}
