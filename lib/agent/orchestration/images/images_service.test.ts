import { afterEach, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, rejection } from "../../../base/testing/mod.ts";
import { MockRegistry, writeLayout } from "../../../image/testing/mod.ts";
import { buildPackage, derivePackage, packageManifest } from "../../../package/mod.ts";
import { asLimitedPerson } from "../../../service/testing/mod.ts";
import { NodeImages } from "../../images/mod.ts";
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
const agent = new ImagesService(images, Object({ holdPackage() {} }), Object({}));
let folder: string;
let digest: string;
let registry: MockRegistry;
eachInHome((path) => {
  digest = writeLayout(folder = path, { layers: [] });
  registry = new MockRegistry(folder);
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
