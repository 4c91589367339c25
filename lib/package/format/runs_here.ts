import { CellError } from "../../base/mod.ts";
import type { PackageManifest } from "./manifest.ts";
import { ownPart, ownPlatform, runsOn } from "./native_platform.ts";

/** Throws FAILED_PRECONDITION, which names the npm packages, the program or the image, if they are for other machines. */
export function assertRunsHere({ service, tree, image, sidecarImages = {}, entry, parts }: PackageManifest): void {
  if (parts !== undefined && ownPart(parts) === undefined) {
    const why = `it was built for ${parts.map(({ platform }) => platform).join(" and ")}. Deploy it again`;
    throw new CellError("FAILED_PRECONDITION", `running ${service} on ${ownPlatform()}: ${why}`);
  }
  const ofSidecars = Object.entries(sidecarImages).map(([name, one]) => [`of the sidecar ${name}`, one] as const);
  for (const [name, pinned] of [[entry, image] as const, ...ofSidecars]) {
    if (pinned === undefined || runsOn(ownPlatform(), pinned.platforms)) continue;
    const why = `the image ${name} is for ${pinned.platforms.join(" and ")}`;
    throw new CellError("FAILED_PRECONDITION", `running ${service} on ${process.platform}-${process.arch}: ${why}`);
  }
  const native = Object.entries(tree?.native ?? {});
  if (native.length === 0) return;
  const platform = ownPlatform();
  const lacking = native.filter(([, platforms]) => !runsOn(platform, platforms));
  if (lacking.length === 0) return;
  if (tree!.entry === undefined && lacking[0]![0] === entry) {
    const [program, platforms] = lacking[0]!;
    throw new CellError(
      "FAILED_PRECONDITION",
      `running ${service} on ${platform}: ${program} is a program for ${platforms.join(", ")}. Build it for this node.`,
    );
  }
  const found = lacking.map(([name, platforms]) => `${name} has native files for ${platforms.join(", ")}`);
  throw new CellError(
    "FAILED_PRECONDITION",
    `running ${service} on ${platform}: ${found.join("; ")}. Install the packages and deploy on a machine of ` +
      `this node's kind, or add their files for ${platform} to node_modules.`,
  );
}
