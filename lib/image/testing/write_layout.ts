import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type Descriptor, digestOf, OCI_TYPES, platformOf } from "../format/mod.ts";
import { type TarEntry, tarOf } from "./tar_of.ts";

/** An image for one platform. */
export interface TestImage {
  readonly layers: readonly (readonly TarEntry[])[];
  /** As an image spells it: `{ Cmd: ["sh"] }`. */
  readonly config?: object;
  /** @default this machine's */
  readonly platform?: string;
}

/** The file of a blob in an OCI folder. */
export function blobFile(folder: string, digest: string): string {
  return join(folder, "blobs", ...digest.split(":"));
}

/** Writes bytes, or a value as JSON, into an OCI folder. */
export function addBlob(folder: string, mediaType: string, content: object): Descriptor & { mediaType: string } {
  const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content));
  mkdirSync(join(folder, "blobs/sha256"), { recursive: true });
  writeFileSync(blobFile(folder, digestOf(bytes)), bytes);
  return { mediaType, digest: digestOf(bytes), size: bytes.length };
}

/** Writes an image's blobs into an OCI folder, and returns its entry for an index. */
export function addImage(folder: string, image: TestImage): Descriptor & { platform: object } {
  const [os, architecture, variant] = (image.platform ?? platformOf()).split("/");
  const tars = image.layers.map(tarOf);
  const rootfs = { type: "layers", diff_ids: tars.map(digestOf) };
  // buildah builds on no image whose history lacks a layer.
  const history = tars.map(() => ({ created: new Date(0) }));
  const config = addBlob(folder, OCI_TYPES.config, { os, architecture, config: image.config, rootfs, history });
  const layers = tars.map((tar) => addBlob(folder, `${OCI_TYPES.layer}+gzip`, gzipSync(tar, { level: 1 })));
  const manifest = { schemaVersion: 2, mediaType: OCI_TYPES.manifest, config, layers };
  return { ...addBlob(folder, OCI_TYPES.manifest, manifest), platform: { os, architecture, variant } };
}

/** Writes the index.json of an OCI folder, with an entry for each tag. */
export function writeIndex(folder: string, tags: Readonly<Record<string, Descriptor>>): void {
  const manifests = Object.entries(tags).map(([tag, entry]) => ({
    ...entry,
    annotations: { "org.opencontainers.image.ref.name": tag },
  }));
  writeFileSync(join(folder, "index.json"), JSON.stringify({ schemaVersion: 2, manifests }));
  writeFileSync(join(folder, "oci-layout"), '{"imageLayoutVersion":"1.0.0"}');
}

/** Writes an OCI folder with the tag "latest", and returns its digest. Several images become the platforms of an index. */
export function writeLayout(folder: string, ...images: TestImage[]): string {
  const manifests = images.map((image) => addImage(folder, image));
  const index = { schemaVersion: 2, mediaType: OCI_TYPES.index, manifests };
  const latest = manifests.length === 1 ? manifests[0]! : addBlob(folder, OCI_TYPES.index, index);
  writeIndex(folder, { latest });
  return latest.digest;
}
