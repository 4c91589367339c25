import { CellError, hostPathsOf, nameList, STAGE_KEYS } from "../../base/mod.ts";
import { dataSettings, type PackageManifest, programSettings } from "../../package/mod.ts";

/** Throws PERMISSION_DENIED if a package asks for something that confined code does not get. */
export function assertConfinable(manifest: PackageManifest): void {
  const { service, app, capsid, isPublic } = manifest;
  const { image } = programSettings(manifest);
  const asked = Object.entries({
    [`sandbox = "${capsid?.sandbox}"`]: capsid?.sandbox === "off" || capsid?.sandbox === "landlock",
    "a path of the machine": capsid !== undefined && capsid.read.length + capsid.write.length > 0,
    "a folder or device of the machine": image !== undefined && hostPathsOf(image).length > 0,
    // The agent writes a backup, with secrets of other services. Its S3 client follows redirects to any address.
    "a backup of its own": dataSettings(manifest)?.backup !== undefined,
    "public = true": isPublic,
    // An application's keys in the store begin with its name.
    "the name of Cell's own keys": ["cell/", STAGE_KEYS].includes(`${app?.name ?? service}/`),
  }).flatMap(([what, isAsked]) => isAsked ? [what] : []);
  if (asked.length === 0) return;
  throw new CellError(
    "PERMISSION_DENIED",
    `${service} is confined to its application, because a limited key deploys it. So it cannot have ` +
      `${nameList(asked)}. Remove that from its cell.toml, or see cell help guide confinement`,
  );
}
