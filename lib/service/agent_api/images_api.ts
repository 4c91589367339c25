/** The agent's methods that bring container images onto nodes: part of `AgentMethods`. None of them changes a service. */
import type { ImageSummary } from "../../image/format/mod.ts";

export type { ImageSummary };

/** The image of a service. */
export interface ImageRequest {
  service: string;
  /** The value of `[cell] image`. */
  reference: string;
  /** Replaces the service's secret with the registry's login. */
  login?: string;
}

/** A layer, a manifest or a configuration. */
export interface ImageBlob {
  digest: string;
  size: number;
}

/** How far a node has come with an image. */
export interface ImageProgress {
  phase: "download" | "unpack";
  doneBytes: number;
  totalBytes: number;
}

/** A live node that should have the image of a service. */
export interface ImageNode {
  id: string;
  /** Whether the service is placed there now. Other nodes have the image in order to take over. */
  isChosen: boolean;
}

/** The images that a release has pinned. */
export interface PackageImages {
  images: { reference: string; digest: string; platforms: string[] }[];
  /** Whether the release has volumes, or writes into a folder of the machine. */
  keepsData: boolean;
}

/** Whether a node can build a Dockerfile. */
export interface Builder {
  /** Why it cannot, with the remedy. */
  problem?: string;
  memoryBytes: number;
}

/** A Dockerfile for a node to build. */
export interface BuildOrder {
  service: string;
  /** The text of the Dockerfile. */
  dockerfile: string;
  /** The digests of the context's pieces, which `storeBlob` has stored. */
  context: string[];
  /** @default the last */
  stage?: string;
  /** Each is NAME=VALUE. */
  args: string[];
  /** Whether to ask the registry for base images that the cache has. */
  pulls: boolean;
  /** Replaces the service's secrets. */
  secrets?: Record<string, string>;
}

/** An image for one platform that a build has made. */
export interface BuiltImage {
  summary: ImageSummary;
  /** The size of its manifest, which an index has to name. */
  manifestBytes: number;
}

/** A line of a build's output, or its result. */
export interface BuildNews {
  line?: string;
  built?: BuiltImage;
}

/** The agent's methods for images. A slow result comes as a stream, which has no deadline. */
export interface ImagesApi {
  /** Asks the registry which image a reference names now. Yields one item. Throws INVALID_ARGUMENT for a local image. */
  resolveImage(request: ImageRequest): AsyncGenerator<ImageSummary, void, void>; // @remote
  /** Returns the images of a service's package. Throws NOT_FOUND if this node neither has it nor can fetch it. */
  packageImages(service: string, sha256: string): Promise<PackageImages>; // @remote @idempotent
  /** Stores the layers for these platforms, so that other nodes can fetch them here. */
  downloadImage(request: ImageRequest, digest: string, platforms: string[]): AsyncGenerator<ImageProgress, void, void>; // @remote
  /** Makes an image ready to run on this node. Its layers come from other nodes, or else from the registry. */
  pullImage(request: ImageRequest, digest: string): AsyncGenerator<ImageProgress, void, void>; // @remote
  /** Returns the offset at which `storeBlob` has to begin; null if this node has the whole blob. */
  blobOffset(digest: string): Promise<number | null>; // @remote @idempotent
  /** Stores a blob of a local image. Throws if the content does not match the digest. */
  storeBlob(blob: ImageBlob, offset: number, bytes: AsyncIterable<Uint8Array>): Promise<void>; // @remote
  builder(): Promise<Builder>; // @remote @idempotent
  /** Builds an image into this node's store, after the builds before it. The build ends if its caller leaves. */
  buildImage(order: BuildOrder): AsyncGenerator<BuildNews, void, void>; // @remote
  /**
   * Returns the nodes for the image of a release whose package has these conditions. Without `where`, the user's
   * conditions are those that the service has now.
   */
  imageNodes(service: string, conditions: string[], where?: string[]): Promise<ImageNode[]>; // @remote @idempotent
}
