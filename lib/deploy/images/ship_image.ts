import { amended, type CellError, formatSize, machineConditions, mapConcurrent, toCellError } from "../../base/mod.ts";
import { namesDockerfile, parseImageReference } from "../../image/format/mod.ts";
import { conditionsOfPackage, imagesOfPackage, packageManifest, sharedPlatforms } from "../../package/mod.ts";
import type { ImageProgress, Member } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes, connectToAgent, NODES_AT_ONCE_MAX } from "../../service/agent_client/mod.ts";
import { type Context, type PreviewedRelease, report, type Reporter, TaskProgress } from "../model/mod.ts";
import { onFirstNode } from "./first_node.ts";
import { uploadImage } from "./upload_image.ts";

/** Without a terminal, each phase of a pull prints at most this many lines. */
const PROGRESS_LINES = 5;

/** A node that gets the image. The deploy fails if a chosen one cannot. */
type Receiver = Member & { readonly isChosen: boolean };

/**
 * Makes a release's images ready on the nodes that will run it or may take over. Throws if an image is bad, or if a
 * node on which the service is placed cannot store it.
 */
export async function shipImage(context: Context, release: PreviewedRelease): Promise<void> {
  const { agent } = context;
  const { service, sha256 } = release.built;
  const images = imagesOfPackage(packageManifest(sha256));
  const ofRegistries = images.filter(({ reference }) => parseImageReference(reference).kind === "registry");
  // The image of a Dockerfile has been in the cluster since its build.
  const local = images.filter((image) => !ofRegistries.includes(image) && !namesDockerfile(image.reference));
  for (const { digest } of local) await uploadImage(context, service, digest);
  const { target } = release;
  // A pinned service's deploy talks to one of its nodes.
  const isHereAlone = target.kind === "node" || target.pinned?.nodes.length === 1;
  if (isHereAlone) return await pullAll(context, agent, release, service);
  const receivers = await receiversOf(context, release);
  if (ofRegistries.length > 0 && receivers.length > 0) {
    const needed = await platformsOf(receivers, sharedPlatforms(images)!);
    await onFirstNode(agent, service, async (first) => {
      for (const { reference, digest } of ofRegistries) {
        const download = first.downloadImage({ service, reference }, digest, needed);
        await showingProgress(context, `${service}: pulling ${reference}`, download);
      }
    });
  }
  const failures = await pullOn(context, release, receivers);
  const fatal = failures.find(({ node }) => node.isChosen || failures.length === receivers.length);
  if (fatal) {
    throw amended(fatal.error, { message: `deploying ${service} on ${fatal.node.name}: ${fatal.error.message}` });
  }
}

/** After a roll-out, waits for the image on the nodes with a copy of the data, and warns of each node that lacks it. */
export async function shipToCopies(context: Context, release: PreviewedRelease): Promise<void> {
  const { service } = release.built;
  for (const { node, error } of await pullOn(context, release, await receiversOf(context, release))) {
    const text = `${node.name} cannot take ${service} over until it has the image, and keeps trying: ${error.message}`;
    report(context, "image-missing", service, text);
  }
}

/** Emits the progress of a pull until it ends. Throws its error. */
export async function showingProgress(
  context: Reporter,
  subject: string,
  pull: AsyncIterable<ImageProgress>,
): Promise<void> {
  using progress = new TaskProgress(context);
  for await (const { phase, doneBytes, totalBytes } of pull) {
    const text = `${subject}, ${formatSize(doneBytes)} of ${formatSize(totalBytes)} ${phase}ed`;
    progress.update(text, `${phase} ${Math.floor((PROGRESS_LINES - 1) * doneBytes / totalBytes)}`);
  }
}

async function receiversOf({ agent }: Context, { target, request }: PreviewedRelease): Promise<Receiver[]> {
  if (target.kind === "cluster" && target.pinned !== undefined) {
    const { nodes } = target.pinned;
    return (await agent.members()).filter(({ id, state }) => state === "alive" && nodes.includes(id))
      .map((member) => ({ ...member, isChosen: true }));
  }
  const conditions = conditionsOfPackage(packageManifest(request.package));
  const nodes = await agent.imageNodes(request.service, conditions, request.where);
  const alive = (await agent.members()).filter(({ state }) => state === "alive");
  // Before the cluster's first image, the labels do not yet say which nodes can run one.
  const candidates = alive.filter((one) => nodes.some(({ id }) => id === one.id));
  const answers = await askNodes(candidates, (one) => one.unfitFor(conditions));
  return answers.filter(({ value }) => !value).map(({ member, error }) => (
    { ...member, isChosen: error === undefined && nodes.some(({ id, isChosen }) => id === member.id && isChosen) }
  ));
}

/** Returns those of an image's platforms that one of the nodes has, or may have because it does not answer. */
async function platformsOf(nodes: readonly Member[], platforms: readonly string[]): Promise<string[]> {
  const needed: string[] = [];
  for (const platform of platforms) {
    const answers = await askNodes(nodes, (agent) => agent.unfitFor(machineConditions({ platform })));
    if (answers.some(({ value }) => !value)) needed.push(platform);
  }
  return needed;
}

/** Has the nodes pull a release's images, and returns their failures. */
async function pullOn(
  context: Context,
  release: PreviewedRelease,
  nodes: readonly Receiver[],
): Promise<{ node: Receiver; error: CellError }[]> {
  const failures = await mapConcurrent(nodes, NODES_AT_ONCE_MAX, async (node) => {
    try {
      await using agent = await connectToAgent({ node: node.id });
      await pullAll(context, agent, release, `${release.built.service} on ${node.name}`);
      return [];
    } catch (error) {
      return [{ node, error: toCellError(error) }];
    }
  });
  return failures.flat();
}

async function pullAll(context: Context, agent: AgentClient, { built }: PreviewedRelease, who: string): Promise<void> {
  const { service, sha256 } = built;
  for (const { reference, digest } of imagesOfPackage(packageManifest(sha256))) {
    await showingProgress(context, `${who}: pulling ${reference}`, agent.pullImage({ service, reference }, digest));
  }
}
