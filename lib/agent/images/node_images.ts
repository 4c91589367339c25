import { existsSync } from "node:fs";
import { join } from "node:path";
import { amended, backoffMs, CellError, MINUTE, nameList, orElse, SECOND, toCellError } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import type { Descriptor, Image, Platform } from "../../image/format/mod.ts";
import type { PullOptions } from "../../image/pull/mod.ts";
import {
  type BlobSource,
  buildsFolder,
  fetchBlob,
  pruneImages,
  surveyStored,
  unpackedImage,
} from "../../image/store/mod.ts";
import { digestsOf, imagesOf, REGISTRY_LOGIN_SECRET, type ReleaseImage } from "../../package/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ImageBlob, ImageProgress, ImageRequest } from "../../service/agent_api/mod.ts";
import type { NodeBuilds, NodeBuildsOptions } from "./node_builds.ts";
import { credentialsFor, registryOf } from "./registry_login.ts";

/** The dependencies of `NodeImages`. */
export interface NodeImagesOptions extends NodeBuildsOptions {
  /** See `AgentOptions.imageCommand`. */
  readonly command: readonly string[] | undefined;
  peers(): readonly BlobSource[];
  /** See `closedNetworks`. */
  closedNetworks(): readonly string[];
}

/** The pause after `failures` failed pulls in a row. */
export function pullRetryMs(failures: number): number {
  return backoffMs(failures, 1 * SECOND, 2 * MINUTE);
}

/** The images of this node. The code that pulls is loaded by the first pull. */
export class NodeImages {
  readonly #transfers = new Map<string, Promise<void>>();
  readonly #progress = new Map<string, ImageProgress>();
  readonly #closed = new AbortController();
  #builds: Promise<NodeBuilds> | undefined;

  constructor(private readonly options: NodeImagesOptions) {}

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Ends all pulls. The next agent resumes them. */
  close(): void {
    this.#closed.abort(new CellError("UNAVAILABLE", "pulling an image: the nucleus is going down"));
  }

  /** The builds of this node. Their code is loaded by the first call. */
  builds(): Promise<NodeBuilds> {
    return this.#builds ??= import("./node_builds.ts").then(({ NodeBuilds }) =>
      new NodeBuilds(this.options, this.#closed.signal)
    );
  }

  /** Returns the first image of a package that is not ready to run here. */
  missingFor(sha256: string): ReleaseImage | undefined {
    return this.#missing(sha256)[0];
  }

  /** The state of a pull or download that is under way. */
  progressOf(digest: string): ImageProgress | undefined {
    return this.#progress.get(digest);
  }

  /** The networks from which nothing is fetched for an image; undefined unless it is confined. */
  closedFor({ isConfined }: Pick<ReleaseImage, "isConfined">): readonly string[] | undefined {
    return isConfined ? this.options.closedNetworks() : undefined;
  }

  /** See `ImagesApi.resolveImage` and `Sources.mayReuse`. */
  async resolve(request: Omit<ReleaseImage, "digest">, mayReuse?: (digest: string) => boolean): Promise<Image> {
    const { reference } = request;
    if (registryOf(reference) === undefined) {
      throw new CellError("INVALID_ARGUMENT", `resolving ${reference}: an agent reads no local image for a caller`);
    }
    const { resolveImage } = await import("../../image/pull/mod.ts");
    const credentials = await this.#credentialsOf(request);
    const closed = this.closedFor(request);
    const options = { folder: home(), credentials, closed, peers: this.options.peers(), signal: this.#closed.signal };
    try {
      return await this.#withRoom(() => resolveImage(reference, { ...options, mayReuse }));
    } catch (error) {
      throw withLoginAdvice(toCellError(error), request);
    }
  }

  /** Returns the documents that a node of this platform reads to run an image; undefined unless the cluster has all. */
  async documentsOf(digest: string, platform: Platform): Promise<Descriptor[] | undefined> {
    const { fetchDocuments } = await import("../../image/pull/mod.ts");
    try {
      await fetchDocuments(digest, [platform], { peers: this.options.peers(), origin: undefined }, this.#closed.signal);
    } catch (error) {
      if (toCellError(error).code !== "NOT_FOUND") throw error;
    }
    const { documents, missing } = surveyStored(digest, [platform]);
    return missing.length === 0 ? documents : undefined;
  }

  /** Makes an image ready to run. Throws like `pullImage`. */
  pull(image: ReleaseImage): Promise<void> {
    return this.#transfer(
      image,
      "root",
      async (options) => (await import("../../image/pull/mod.ts")).pullImage(options),
    );
  }

  /** Makes all images of a package ready to run. Throws like `pull`. */
  async pullAll(sha256: string): Promise<void> {
    for (const image of this.#missing(sha256)) await this.pull(image);
  }

  /** See `ImagesApi.downloadImage`. */
  download(image: ReleaseImage, platforms: readonly Platform[]): Promise<void> {
    return this.#transfer(
      image,
      platforms.join(),
      async (options) => (await import("../../image/pull/mod.ts")).downloadImage({ ...options, platforms }),
    );
  }

  /** Stores an uploaded blob. Throws like `fetchBlob`. */
  receive(blob: ImageBlob, source: BlobSource): Promise<void> {
    return this.#withRoom(() => fetchBlob(blob, [source], { signal: this.#closed.signal }));
  }

  /**
   * Keeps the layers for the packages `kept`, and the unpacked files only for those that are to be `ready`. Returns
   * whether this node stores any images.
   */
  async prune(kept: Iterable<string>, ready: Iterable<string>, isUrgent: boolean): Promise<boolean> {
    if (!existsSync(join(home(), "images"))) return false;
    const { digests, unreadable } = digestsOf(kept);
    // An unreadable package may name any image, and this node may have the only copy of its layers.
    const keepsAllBlobs = unreadable.length > 0;
    if (keepsAllBlobs) {
      this.options.log(
        `warn: keeping the layers of all images until ${nameList(unreadable)} can be read or is deleted`,
      );
    }
    // This comes first, since it renews the blobs that the next builds need.
    if (existsSync(buildsFolder())) await (await this.builds()).prune(isUrgent);
    const removed = await pruneImages(digests, { isUrgent, unpacked: digestsOf(ready).digests, keepsAllBlobs });
    for (const digest of removed) this.options.log(`removed the unpacked image ${digest}`);
    return true;
  }

  #missing(sha256: string): ReleaseImage[] {
    // The pull reports why an image cannot be read.
    return imagesOf(sha256)?.filter(({ digest }) => !orElse(() => unpackedImage(digest), undefined)) ?? [];
  }

  /** Runs `work`, or joins the transfer of the same image for the same `goal`. */
  #transfer(image: ReleaseImage, goal: string, work: (options: PullOptions) => Promise<unknown>): Promise<void> {
    const key = `${image.service} ${image.digest} ${goal}`;
    const run = async (): Promise<void> => {
      const options = await this.#pullOptions(image);
      await this.#withRoom(() => work(options));
    };
    const transfer = this.#transfers.get(key) ?? outsideCalls(run).finally(() => {
      this.#transfers.delete(key);
      this.#progress.delete(image.digest);
    });
    this.#transfers.set(key, transfer);
    return transfer;
  }

  async #pullOptions(image: ReleaseImage): Promise<PullOptions> {
    const { service, digest, reference } = image;
    const { command, peers, log } = this.options;
    // Other nodes may have all layers, so a login that is lost or malformed must not stop the pull.
    const credentials = await this.#credentialsOf(image).catch((error: unknown) =>
      void log(`warn: ${service}: pulling ${reference} without a login: ${toCellError(error).message}`)
    );
    const onProgress = (progress: ImageProgress): void => void this.#progress.set(digest, progress);
    return {
      digest,
      reference,
      credentials,
      closed: this.closedFor(image),
      peers: peers(),
      ...command && { command },
      onProgress,
      signal: this.#closed.signal,
    };
  }

  async #credentialsOf({ service, reference, login }: ImageRequest): Promise<string | undefined> {
    return credentialsFor(reference, login ?? await this.options.secretOf(service, REGISTRY_LOGIN_SECRET));
  }

  /** Runs `work`. If the disk is too full for it, prunes at once and runs it again. */
  async #withRoom<T>(work: () => Promise<T>): Promise<T> {
    await this.options.makeRoom(false);
    try {
      return await work();
    } catch (error) {
      if (toCellError(error).code !== "RESOURCE_EXHAUSTED") throw error;
      await this.options.makeRoom(true);
      return await work();
    }
  }
}

function withLoginAdvice(error: CellError, { service, reference }: ImageRequest): CellError {
  if (error.code !== "UNAUTHENTICATED") return error;
  const advice = `For a private image, give ${service} the secret ${REGISTRY_LOGIN_SECRET} with the value ` +
    `USER:PASSWORD@${registryOf(reference)}. Run: cell secret set ${service} ${REGISTRY_LOGIN_SECRET} --new`;
  return amended(error, { message: `${error.message}\n${advice}` });
}
