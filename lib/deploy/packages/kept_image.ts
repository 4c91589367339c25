/**
 * A service with volumes keeps its images of registries until their lines change, or until `--pull`. A newer image may
 * convert the files for good, and nobody expects that of a deploy that changes the site beside the database.
 */
import { CellError } from "../../base/mod.ts";
import { parseImageReference } from "../../image/format/mod.ts";
import { type FoundImage, imagesOfPackage, keepsData, packageManifest, pinnedText } from "../../package/mod.ts";
import { type ImageRequest, type PackageImages, UNKNOWN_VALUE } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type Context, type DeployOptions, type PreviewedRelease, report } from "../model/mod.ts";
import { askOfDeployed } from "./deployed_package.ts";

/** Finds the image that a release gets for a reference. Throws like `findImage`. */
export async function chooseImage(
  context: Context,
  request: ImageRequest,
  folder: string,
  { pull }: Pick<DeployOptions, "pull">,
): Promise<FoundImage> {
  const { agent } = context;
  const { service, reference } = request;
  const { findImage } = await import("../images/mod.ts");
  const deployed = !pull && isTag(reference) ? await deployedImages(agent, service) : undefined;
  const kept = deployed?.keepsData ? deployed.images.find((one) => one.reference === reference) : undefined;
  if (kept === undefined) return await findImage(agent, request, folder);
  const { digest, platforms } = kept;
  report(context, "image-kept", service, `${service} keeps its image ${reference}. To take the newest: --pull`);
  const found = await findImage(agent, { service, reference: `${reference}@${digest}` }, folder);
  return { ...found, pinned: { digest, platforms } };
}

/**
 * Throws FAILED_PRECONDITION if a release may replace an image that its service should keep. That happens if the agent
 * cannot read the present release, as when the service runs only on another node.
 */
export async function assertImagesKept(agent: AgentClient, { built, preview }: PreviewedRelease): Promise<void> {
  const { service, sha256 } = built;
  const manifest = packageManifest(sha256);
  const before = preview.changes.filter(({ before }) => before !== null);
  const isUnread = before.some((change) => change.key === "sandbox" && change.before === UNKNOWN_VALUE);
  const texts = before.flatMap(({ key, before }) =>
    key === "image" ? `"${before}"` : key === "sidecars" ? before! : []
  );
  const moved = imagesOfPackage(manifest).find(({ reference, digest }) => {
    const hadTag = texts.some((text) => text.includes(`"${reference} (`));
    const hadImage = texts.some((text) => text.includes(`"${pinnedText(reference, { digest })}"`));
    return isTag(reference) && (isUnread ? before.some(({ key }) => key === "package") : hadTag && !hadImage);
  });
  if (moved === undefined || !keepsData(manifest) || await deployedImages(agent, service) !== undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: ${moved.reference} may name a newer image than the one that has written its volumes, and ` +
      "this node cannot tell which one that is. Deploy on a node that has the service and runs this version of Cell, " +
      "or take the newest image with --pull",
  );
}

function deployedImages(agent: AgentClient, service: string): Promise<PackageImages | undefined> {
  return askOfDeployed(agent, service, (sha256) => agent.packageImages(service, sha256));
}

function isTag(reference: string): boolean {
  const parsed = parseImageReference(reference);
  return parsed.kind === "registry" && parsed.digest === undefined;
}
