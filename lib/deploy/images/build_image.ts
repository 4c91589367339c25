import { amended, CellError, compareText, formatSize, toCellError, tooOldFor } from "../../base/mod.ts";
import { contextPieces, secretsNamedIn } from "../../image/build/mod.ts";
import { type Platform, platformOf } from "../../image/format/mod.ts";
import { type FoundImage, programSettings, type ServiceIdentity } from "../../package/mod.ts";
import type { Builder, BuildOrder, BuiltImage, Member } from "../../service/agent_api/mod.ts";
import { askNodes, connectToAgent } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { type DockerfileBuild, readDockerfileBuild, textWithDigests } from "./dockerfile_build.ts";
import { foundImage } from "./find_image.ts";
import { storeIndex } from "./join_images.ts";
import { buildWithEngine, ownEngine } from "./own_engine.ts";
import { ofStore, uploadBlobs } from "./upload_image.ts";

/** The options of `buildImage`. */
export interface ImageBuildOptions extends Pick<BuildOrder, "pulls" | "secrets"> {
  /** The nodes that may run the service, by name, with their platforms such as "linux-arm64-glibc". */
  readonly nodes: readonly { readonly nodes: readonly string[]; readonly platform: string }[];
  /** The builds of this deploy so far. The services of one Dockerfile share theirs. @default none */
  readonly earlier?: Map<string, Promise<BuiltImage>>;
}

/** A node, and its answer to `builder`. */
type Candidate = Builder & { readonly member: Member; readonly platform: Platform };

/**
 * Builds the Dockerfile of a service for each processor of its nodes, and leaves the image in the cluster. Throws
 * FAILED_PRECONDITION if a build fails, or if no machine can run it.
 */
export async function buildImage(
  context: Context,
  source: ServiceIdentity,
  options: ImageBuildOptions,
): Promise<FoundImage> {
  const { name: service } = source;
  const { earlier = new Map<string, Promise<BuiltImage>>() } = options;
  const build = readDockerfileBuild(source);
  const { volumes = [] } = programSettings(source.config).image!;
  if (volumes.length > 0) (await import("../../import/mod.ts")).assertMajorVersion(build.text, build.stage, volumes);
  const groups = Map.groupBy(await candidatesFor(context, service, options.nodes), ({ platform }) => platform);
  const images = await Array.fromAsync([...groups.keys()].sort(), async (platform) => {
    // Each service has its own secrets.
    const key = JSON.stringify([build, platform, secretsNamedIn(build.text).length > 0 && service]);
    const start = (): Promise<BuiltImage> => buildFor(context, service, build, groups.get(platform)!, options);
    return { platform, ...await earlier.getOrInsertComputed(key, start) };
  });
  const summaries = images.map(({ summary }) => summary);
  const all = <Item>(pick: (one: BuiltImage["summary"]) => Item[]): Item[] => [...new Set(summaries.flatMap(pick))];
  const summary = {
    ...summaries[0]!,
    ...images.length > 1 && { digest: await uploadIndex(context, service, images) },
    platforms: all(({ platforms }) => platforms).sort(),
    volumes: all(({ volumes }) => volumes),
    ports: all(({ ports }) => ports),
  };
  return { ...foundImage(summary), path: build.file };
}

async function buildFor(
  context: Context,
  service: string,
  build: DockerfileBuild,
  candidates: readonly Candidate[],
  options: ImageBuildOptions,
): Promise<BuiltImage> {
  const { platform } = candidates[0]!;
  const announce = (where: string, work: () => Promise<BuiltImage>): Promise<BuiltImage> => {
    report(context, "build-command", undefined, `${service}: building for ${platform} ${where}`);
    return work().catch((thrown: unknown) => {
      const error = toCellError(thrown);
      throw amended(error, { message: `building ${service} ${where}: ${error.message}` });
    });
  };
  const withEngine = (engine: string): Promise<BuiltImage> =>
    announce(
      `with ${engine}`,
      () => buildWithEngine(context, service, build, { engine, platform, pulls: options.pulls }),
    );
  // Only nodes can read secrets.
  const engine = secretsNamedIn(build.text).length === 0 ? await ownEngine() : undefined;
  if (engine !== undefined && platform === platformOf()) return await withEngine(engine);
  const node = candidates.find(({ problem }) => problem === undefined)?.member;
  if (node !== undefined) {
    return await announce(`on ${node.name}`, () => buildOnNode(context, node, service, build, options));
  }
  // The engine emulates the processor, if it can.
  if (engine !== undefined) return await withEngine(engine);
  const problems = candidates.map(({ member, problem }) => `\n  ${member.name}: ${problem}`).join("");
  throw new CellError(
    "FAILED_PRECONDITION",
    `building ${service}: no node can build its Dockerfile for ${platform}${problems}`,
  );
}

/** The node with the most memory comes first. The order is the same at each deploy, so that a build finds its cache. */
async function candidatesFor(
  { agent }: Context,
  service: string,
  nodes: ImageBuildOptions["nodes"],
): Promise<Candidate[]> {
  const platformOfNode = (name: string): string => nodes.find((one) => one.nodes.includes(name))?.platform ?? "";
  const members = (await agent.members()).filter(({ name, state }) =>
    state !== "left" && platformOfNode(name).startsWith("linux-")
  );
  const answers = await askNodes(members, (node) => node.builder());
  // A node without the method cannot run the release either.
  const candidates = answers.filter(({ error }) => error?.code !== "UNIMPLEMENTED").map(({ member, value, error }) => (
    {
      member,
      platform: platformOf(platformOfNode(member.name).split("-")[1]),
      ...value ?? { problem: error!.message, memoryBytes: 0 },
    }
  ));
  if (candidates.length > 0) {
    return candidates.sort((a, b) => b.memoryBytes - a.memoryBytes || compareText(a.member.name, b.member.name));
  }
  const why = members.length > 0
    ? `${members[0]!.name} ${tooOldFor("a Dockerfile")}. Run \`cell upgrade\``
    : "no node with Linux that could run it answers. See cell members, and the service's conditions";
  throw new CellError("FAILED_PRECONDITION", `building ${service}: ${why}`);
}

async function buildOnNode(
  context: Context,
  node: Member,
  service: string,
  build: DockerfileBuild,
  { pulls, secrets }: ImageBuildOptions,
): Promise<BuiltImage> {
  const { file, context: folder, stage, args } = build;
  await using agent = await connectToAgent({ node: node.id });
  const pieces = await contextPieces(folder, file);
  const { bytes } = await uploadBlobs({ ...context, agent }, `${service}: sending its files`, pieces);
  if (bytes > 0) report(context, "sending", service, `${service}: sent ${formatSize(bytes)} of its files`);
  const dockerfile = textWithDigests(build);
  const order = { service, dockerfile, context: pieces.map(({ digest }) => digest), args, pulls };
  for await (
    const { line, built } of agent.buildImage({ ...order, ...stage && { stage }, ...secrets && { secrets } })
  ) {
    if (built !== undefined) return built;
    report(context, "build-command", undefined, Bun.stripANSI(line!));
  }
  throw new CellError("UNAVAILABLE", "the node has ended the build without an image");
}

async function uploadIndex(
  context: Context,
  service: string,
  images: readonly (BuiltImage & { platform: Platform })[],
): Promise<string> {
  const index = await storeIndex(
    images.map(({ platform, summary: { digest }, manifestBytes: size }) => ({ platform, manifest: { digest, size } })),
  );
  await uploadBlobs(context, `${service}: sending its image`, [ofStore(index)]);
  return index.digest;
}
