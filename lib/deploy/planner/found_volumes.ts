import { parseImageReference } from "../../image/format/mod.ts";
import { imagesOfPackage, keepsData, packageManifest } from "../../package/mod.ts";
import { findFiles, folderText } from "../app/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/**
 * Asks before a new service opens the volumes of a removed one with a tag such as `latest`. No release tells which image
 * has written them, and a newer database converts them for good.
 */
export async function checkFoundVolumes(context: Context, { services, options }: Draft): Promise<void> {
  for (const { action, source, built: { service, sha256 } } of options.pull ? [] : services) {
    if (action !== "create" || typeof source !== "string") continue;
    const manifest = packageManifest(sha256);
    const image = imagesOfPackage(manifest).find(({ reference }) => namesNoVersion(reference));
    if (image === undefined || !keepsData(manifest)) continue;
    const nodes = (await findFiles(context.agent, [service])).get(service);
    if (nodes === undefined) continue;
    const text = `${service} finds files in ${folderText(service, nodes)}. ${image.reference} may name a newer image ` +
      "than the one that has written them, which may convert them for good. Name that version in the tag, or take " +
      "the newest image with --pull";
    report(context, "image-may-convert", service, text);
  }
}

function namesNoVersion(reference: string): boolean {
  const parsed = parseImageReference(reference);
  return parsed.kind === "registry" && parsed.digest === undefined && !/\d/.test(parsed.tag ?? "");
}
