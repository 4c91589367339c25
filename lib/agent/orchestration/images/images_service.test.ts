import { afterEach, expect, spyOn, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { eachInHome, rejection } from "../../../base/testing/mod.ts";
import { digestOf, OCI_TYPES, surveyImage } from "../../../image/format/mod.ts";
import { resolveImage } from "../../../image/pull/mod.ts";
import { blobFile, MockRegistry, writeLayout } from "../../../image/testing/mod.ts";
import { buildPackage, derivePackage, packageManifest } from "../../../package/mod.ts";
import { asLimitedPerson } from "../../../service/testing/mod.ts";
import { NodeImages } from "../../images/mod.ts";
import { actingPerson } from "../../../service/people/mod.ts";
import { ImageProofs } from "./image_proofs.ts";
import { ImagesService } from "./images_service.ts";

const images = new NodeImages({
  command: undefined,
  peers: () => [],
  closedNetworks: () => [],
  limiter: () => undefined,
  secretOf: () => Promise.resolve(undefined),
  makeRoom: () => Promise.resolve(),
  log() {},
});
let proofs: ImageProofs;
let ofPeer: ImageProofs;
let released: string[];
let agent: ImagesService;
let folder: string;
let digest: string;
let registry: MockRegistry;
eachInHome((path) => {
  digest = writeLayout(folder = path, { layers: [] });
  registry = new MockRegistry(folder);
  released = [];
  ofPeer = new ImageProofs(Object({}));
  proofs = new ImageProofs({
    images,
    askPeers: (key, digest) => [Promise.reject(new Error("a node is down")), Promise.resolve(ofPeer.has(key, digest))],
    releasedDigests: () => Promise.resolve(released),
  });
  agent = new ImagesService(images, Object({ holdPackage() {} }), Object({}), proofs);
});
afterEach(() => registry[Symbol.dispose]());

/** Stores a package of the service `orders` with the registry's image. */
async function packageOfImage(isConfined: boolean): Promise<string> {
  const source = join(folder, "orders");
  mkdirSync(source, { recursive: true });
  writeFileSync(join(source, "cell.toml"), '[cell]\ncommand = ["true"]');
  const { sha256 } = await buildPackage(source, {});
  return await derivePackage(sha256, {
    ...packageManifest(sha256),
    entry: registry.reference,
    image: { digest, platforms: [`linux-${process.arch}`] },
    ...isConfined && { isConfined },
  });
}

test.each(["127.0.0.1", "localhost"])("a limited person gets no image from a registry at %s", async (host) => {
  const request = { service: "orders", reference: registry.reference.replace("127.0.0.1", host) };
  const streams: AsyncIterable<unknown>[] = [
    agent.resolveImage(request),
    agent.downloadImage(request, digest, [`linux-${process.arch}`]),
    agent.pullImage(request, digest),
  ];
  for (const stream of streams) {
    const error = await rejection(asLimitedPerson("orders", () => Array.fromAsync(stream)));
    expect(error.message).toContain("is not on the internet");
  }
  expect(registry.requests).toEqual([]);
  expect(await Array.fromAsync(agent.resolveImage(request))).toMatchObject([{ digest }]);
});

test("a node that pulls by itself asks a registry on loopback only for a release that is not confined", async () => {
  expect((await rejection(images.pullAll(await packageOfImage(true)))).message).toContain("is not on the internet");
  expect(registry.requests).toEqual([]);
  const free = await packageOfImage(false);
  await images.pullAll(free);
  expect(images.missingFor(free)).toBeUndefined();
});

test("a limited person learns only the digests of their own services", async () => {
  const sha256 = await packageOfImage(false);
  const ask = (own: string) => asLimitedPerson(own, () => agent.packageImages(own, sha256));
  expect((await ask("orders")).images).toMatchObject([{ digest }]);
  expect((await rejection(ask("blog"))).code).toBe("PERMISSION_DENIED");
});

/** Whether the key of `orders` may release the image `digest`. */
async function mayRelease(): Promise<boolean> {
  const sha256 = await packageOfImage(true);
  return await asLimitedPerson("orders", () => proofs.assertProved(actingPerson()!, sha256)).then(
    () => true,
    (error) => {
      expect(error.code).toBe("PERMISSION_DENIED");
      return false;
    },
  );
}

/** Sends bytes as the blob `named`, if the agent asks the key of `own` for it. */
function upload(own: string, bytes: Uint8Array, named = digestOf(bytes)): Promise<void> {
  return asLimitedPerson(own, async () => {
    if (await agent.blobOffset(named) === null) return;
    await agent.storeBlob({ digest: named, size: bytes.length }, 0, new Blob([bytes.slice()]).stream());
  });
}

/** Has an admin store the registry's image, and returns its documents. */
async function storeAsAdmin(): Promise<Uint8Array[]> {
  await Array.fromAsync(agent.resolveImage({ service: "bank", reference: registry.reference }));
  const read = (one: string): Uint8Array => readFileSync(blobFile(folder, one));
  return surveyImage(digest, read).documents.map((one) => read(one.digest));
}

test("a limited key runs a stored image only after it has sent the documents itself", async () => {
  const documents = await storeAsAdmin();
  expect(await mayRelease()).toBe(false);
  for (const bytes of documents) await upload("blog", bytes);
  for (const bytes of documents) await upload("orders", Buffer.from("{}"), digestOf(bytes));
  expect(await mayRelease()).toBe(false);
  for (const bytes of documents) await upload("orders", bytes);
  expect(await mayRelease()).toBe(true);
});

test("an index of the key's own does not prove the manifest that it names", async () => {
  const [manifest] = await storeAsAdmin();
  const manifests = [{ mediaType: OCI_TYPES.manifest, digest, size: manifest!.length }];
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, manifests }));
  await upload("orders", index);
  digest = digestOf(index);
  expect(await mayRelease()).toBe(false);
});

test("a proof on another node counts, and the service's present image needs none", async () => {
  const documents = await storeAsAdmin();
  released = [digest];
  expect(await mayRelease()).toBe(true);
  released = [];
  ofPeer.add("orders", documents.map((bytes) => ({ digest: digestOf(bytes) })));
  expect(await mayRelease()).toBe(true);
});

test("the store does not stand in for a registry that has to prove an image", async () => {
  await storeAsAdmin();
  const pinned = `${registry.reference}@${digest}`;
  const request = { service: "orders", reference: pinned };
  const ask = () => asLimitedPerson("orders", () => Array.fromAsync(agent.resolveImage(request)));
  expect((await rejection(ask())).message).toContain("is not on the internet");
  released = [digest];
  expect(await ask()).toMatchObject([{ digest }]);

  const anew = () => resolveImage(pinned, { folder, mayReuse: () => false });
  expect((await anew()).documents).toHaveLength(2);
  registry.intercept = () => new Response("{}");
  expect((await rejection(anew())).message).toContain("has sent other bytes");
});

test("a limited key's build gets no stored document as a piece of its context, unless the key has sent it", async () => {
  const [manifest] = await storeAsAdmin();
  using builds = spyOn(images, "builds").mockRejectedValue(new CellError("ABORTED", "the build has begun"));
  const outcomeOf = async (piece: string): Promise<string> => {
    const order = { service: "orders", dockerfile: "", context: [piece], args: [], pulls: false };
    return (await rejection(asLimitedPerson("orders", () => Array.fromAsync(agent.buildImage(order))))).code;
  };
  const archive = new Uint8Array(1024);
  expect([await outcomeOf(digest), await outcomeOf(digestOf(archive))]).toEqual(Array(2).fill("PERMISSION_DENIED"));
  expect(builds).not.toHaveBeenCalled();

  await upload("blog", archive);
  await upload("orders", manifest!);
  expect([await outcomeOf(digest), await outcomeOf(digestOf(archive))]).toEqual(["ABORTED", "ABORTED"]);
});
