import { once } from "node:events";
import { answerWithin, CellError, eventsOf, isMachineTerm, MS } from "../../../base/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import { digestOf, DOCUMENT_BYTES_MAX, platformOf, summaryOf } from "../../../image/format/mod.ts";
import { collectDocument } from "../../../image/sources/mod.ts";
import { blobPath, hasBlob, receivedBytes, renewBlob, surveyStored } from "../../../image/store/mod.ts";
import { imagesOfPackage, keepsData, packageManifest } from "../../../package/mod.ts";
import { currentCall } from "../../../rpc/mod.ts";
import type {
  Builder,
  BuildNews,
  BuildOrder,
  ImageBlob,
  ImageNode,
  ImageProgress,
  ImageRequest,
  ImagesApi,
  ImageSummary,
  PackageImages,
} from "../../../service/agent_api/mod.ts";
import type { NodeImages } from "../../images/mod.ts";
import type { ImageProofs } from "./image_proofs.ts";
import type { KeptImages } from "./kept_images.ts";
import { actingPerson } from "../../../service/people/mod.ts";

/** The time between two reports of a pull's progress. */
const PROGRESS_MS = 200 * MS;

type Stream<Item> = AsyncGenerator<Item, void, void>;

/** Answers the agent's methods for images. A pull goes on if its caller leaves. */
export class ImagesService implements ImagesApi {
  constructor(
    private readonly images: NodeImages,
    private readonly kept: KeptImages,
    private readonly fleet: Fleet,
    private readonly proofs: ImageProofs,
  ) {}

  async *resolveImage(request: ImageRequest): Stream<ImageSummary> {
    const person = actingPerson();
    const asked = { ...request, isConfined: person !== undefined };
    const [, pinned = ""] = request.reference.split("@");
    if (person === undefined || await this.proofs.isReleased(person, request.service, pinned)) {
      return yield summaryOf(await this.images.resolve(asked));
    }
    const { key } = person.grant;
    const image = await this.images.resolve(asked, (digest) => this.proofs.has(key, digest));
    this.proofs.add(key, image.documents);
    yield summaryOf(image);
  }

  async packageImages(service: string, sha256: string): Promise<PackageImages> {
    const person = actingPerson();
    await this.kept.holdPackage(service, sha256);
    const manifest = packageManifest(sha256);
    if (person?.owns(manifest.service) === false) {
      throw new CellError("PERMISSION_DENIED", `reading the images of ${service}: the package is another service's`);
    }
    const images = imagesOfPackage(manifest).map(({ reference, digest, platforms }) => (
      { reference, digest, platforms: [...platforms] }
    ));
    return { images, keepsData: keepsData(manifest) };
  }

  async *downloadImage(request: ImageRequest, digest: string, names: string[]): Stream<ImageProgress> {
    const platforms = names.map((name) => platformOf(name.split("-")[1]));
    yield* this.#follow(digest, this.images.download({ ...request, digest, isConfined: isLimited() }, platforms));
  }

  async *pullImage(request: ImageRequest, digest: string): Stream<ImageProgress> {
    yield* this.#follow(digest, this.images.pull({ ...request, digest, isConfined: isLimited() }));
  }

  async blobOffset(digest: string): Promise<number | null> {
    const key = actingPerson()?.grant.key;
    renewBlob(digest);
    if (!hasBlob(digest)) return receivedBytes(digest);
    return key !== undefined && await this.#lacksProof(key, digest) ? 0 : null;
  }

  async storeBlob(blob: ImageBlob, offset: number, bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const key = actingPerson()?.grant.key;
    // The store would not read the bytes of a blob that it has.
    const mayProve = key !== undefined && offset === 0 && blob.size <= DOCUMENT_BYTES_MAX;
    const whole = mayProve ? await collectDocument(bytes, "the blob") : undefined;
    let isRead = false;
    await this.images.receive(blob, {
      name: "the deploy",
      async *read(_digest, wanted) {
        if (isRead || wanted !== offset) throw new CellError("ABORTED", "its upload has to start anew. Deploy again");
        isRead = true;
        yield* whole ? [whole] : bytes;
      },
    });
    if (whole && digestOf(whole) === blob.digest && await isDocument(blob.digest)) this.proofs.add(key!, [blob]);
  }

  async builder(): Promise<Builder> {
    return (await this.images.builds()).describe();
  }

  buildImage(order: BuildOrder): Stream<BuildNews> {
    const { signal } = currentCall()!;
    const key = actingPerson()?.grant.key;
    const closed = this.images.closedFor({ isConfined: isLimited() });
    return eventsOf<BuildNews>(async (emit) => {
      if (key !== undefined) await this.#assertOwnContext(key, order);
      // A caller that has left takes no more lines, and the build must still get to its end.
      const left = signal.aborted || once(signal, "abort");
      const onLine = async (line: string): Promise<void> => void await Promise.race([emit({ line }), left]);
      const built = await (await this.images.builds()).build(order, onLine, signal, closed);
      if (key !== undefined) this.proofs.add(key, surveyStored(built.summary.digest).documents);
      await emit({ built });
    });
  }

  async imageNodes(service: string, conditions: string[], where?: string[]): Promise<ImageNode[]> {
    await this.fleet.opened(`placing the image of ${service}`);
    const ofUser = where ?? this.fleet.current(service)?.where.filter((one) => !isMachineTerm(one)) ?? [];
    return this.kept.nodesOf(service, [...ofUser, ...conditions]).map(({ id, isChosen }) => ({ id, isChosen }));
  }

  /**
   * A build joins the pieces into one archive, so a piece with a file's header would let it read another application's
   * document. A piece that is missing now may arrive as a document while the build waits.
   */
  async #assertOwnContext(key: string, { service, context }: BuildOrder): Promise<void> {
    for (const digest of context) {
      if (hasBlob(digest) && !await this.#lacksProof(key, digest)) continue;
      throw new CellError("PERMISSION_DENIED", `this key has not sent all files of ${service}. Deploy again`);
    }
  }

  /** Whether a stored blob is a document that a key has yet to prove. */
  async #lacksProof(key: string, digest: string): Promise<boolean> {
    return !this.proofs.has(key, digest) && await isDocument(digest);
  }

  async *#follow(digest: string, work: Promise<void>): Stream<ImageProgress> {
    const ended = Promise.allSettled([work]);
    while (await answerWithin(ended, PROGRESS_MS) === undefined) {
      const progress = this.images.progressOf(digest);
      if (progress !== undefined) yield progress;
    }
    await work;
  }
}

function isLimited(): boolean {
  return actingPerson() !== undefined;
}

/** Tells a stored document from a layer, or from a piece of a build's context. */
async function isDocument(digest: string): Promise<boolean> {
  const file = Bun.file(blobPath(digest));
  return file.size <= DOCUMENT_BYTES_MAX && (await file.slice(0, 64).text()).trimStart().startsWith("{");
}
