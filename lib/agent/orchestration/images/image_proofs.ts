/**
 * Keeps a limited key from running another application's image, whose digest logs and histories show. The nodes share one
 * store, so the key has to prove that it has the image's documents: it uploads them, builds them, or names a registry that
 * sends them. Only they name the layers. The proofs are in memory, because a deploy needs them only until its release.
 *
 * Turned down: a list of the other applications' images, which would miss those of removed services and failed deploys.
 */
import { type CellError, notStartedError, setBounded } from "../../../base/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { platformOf } from "../../../image/format/mod.ts";
import { imagesOfPackage, packageManifest, type PinnedImage } from "../../../package/mod.ts";
import type { Person } from "../../../service/people/mod.ts";
import type { NodeImages } from "../../images/mod.ts";

/** An image has two documents for each platform, and an index. */
const PROOFS_MAX = 4096;

/** The dependencies of `ImageProofs`. */
export interface ImageProofsOptions {
  readonly images: Pick<NodeImages, "documentsOf">;
  /** Asks each other live node whether a key has proved a document there. */
  askPeers(key: string, digest: string): Promise<boolean>[];
  /** The digests of the images of a service's present release. */
  releasedDigests(service: string): Promise<string[]>;
}

/** Remembers which documents of images each limited key has proved to have. */
export class ImageProofs {
  readonly #proofs = new Map<string, true>();

  constructor(private readonly options: ImageProofsOptions) {}

  /** Whether the ssh key with this fingerprint has proved a document on this node. */
  has(key: string, digest: string): boolean {
    return this.#proofs.has(`${key} ${digest}`);
  }

  add(key: string, documents: readonly { readonly digest: string }[]): void {
    for (const { digest } of documents) setBounded(this.#proofs, `${key} ${digest}`, true, PROOFS_MAX);
  }

  /** Whether one of the person's services has an image already. Its registry may have deleted it since. */
  async isReleased(person: Person, service: string, digest: string): Promise<boolean> {
    return person.owns(service) && (await this.options.releasedDigests(service)).includes(digest);
  }

  /** Throws PERMISSION_DENIED unless the person may run all images of a package. */
  async assertProved(person: Person, sha256: string): Promise<void> {
    const manifest = packageManifest(sha256);
    for (const image of imagesOfPackage(manifest)) {
      if (await this.isReleased(person, manifest.service, image.digest)) continue;
      if (!await this.#isProved(person.grant.key, image)) throw unprovedError(manifest.service, image.reference);
    }
  }

  /** An index of the key's own may name another's manifest, so each document counts. */
  async #isProved(key: string, { digest, platforms }: PinnedImage): Promise<boolean> {
    for (const platform of new Set(platforms.map((name) => platformOf(name.split("-")[1])))) {
      const documents = await this.options.images.documentsOf(digest, platform);
      if (documents === undefined) return false;
      for (const { digest } of documents) {
        if (!this.has(key, digest) && !await isAnyTrue(this.options.askPeers(key, digest))) return false;
      }
    }
    return true;
  }
}

/** See `ImageProofsOptions.askPeers`. */
export function askForProof({ network }: Cluster, key: string, digest: string): Promise<boolean>[] {
  const others = network?.remoteNodes.members().filter(({ state, isSelf }) => state === "alive" && !isSelf) ?? [];
  return others.map(async ({ id }) => await network!.remoteNodes.agentOf(id).hasImageProof(key, digest));
}

/** Does not wait for a slow node once another has said yes. */
function isAnyTrue(answers: readonly Promise<boolean>[]): Promise<boolean> {
  return Promise.any(answers.map(async (answer) => await answer || Promise.reject())).catch(() => false);
}

function unprovedError(service: string, reference: string): CellError {
  const why = `this key has not sent, built or pulled the image ${reference}. If a node has restarted, deploy again`;
  return notStartedError("PERMISSION_DENIED", `deploying ${service}: ${why}`);
}
