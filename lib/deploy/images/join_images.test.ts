import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInHome } from "../../base/testing/mod.ts";
import { home } from "../../host/home/mod.ts";
import { platformOf, summaryOf } from "../../image/format/mod.ts";
import { resolveImage } from "../../image/pull/mod.ts";
import { writeLayout } from "../../image/testing/mod.ts";
import { buildPackage, packageManifest } from "../../package/mod.ts";
import { joinPackages, type TargetPackage } from "../../project/build/mod.ts";
import { joinImages } from "./join_images.ts";

eachInHome(home);

/** Packs a service for the processor `arch`, after a build that has made both its images. */
async function packFor(arch: string): Promise<TargetPackage> {
  const folder = join(home(), "site");
  await Bun.write(join(folder, "cell.toml"), '[cell]\nimage = "oci:app"\nsidecars.proxy = { image = "oci:proxy" }');
  for (const name of ["app", "proxy"]) {
    writeLayout(join(folder, name), { platform: platformOf(arch), layers: [[{ path: name, content: arch }]] });
  }
  const built = await buildPackage(folder, {
    async findImage(reference) {
      const { digest, platforms, ...defaults } = summaryOf(await resolveImage(reference, { folder }));
      return { pinned: { digest, platforms }, defaults };
    },
  });
  return { built, target: { platform: `linux-${arch}-glibc`, nodes: [arch] } as TargetPackage["target"] };
}

test("a sidecar's image that is built for each platform has all of them in the joined package", async () => {
  const parts = [await packFor("x64"), await packFor("arm64")];
  const { image, sidecarImages } = packageManifest(joinPackages(parts, await joinImages(parts)).sha256);
  const both = ["linux-arm64", "linux-x64"];
  expect([image?.platforms, sidecarImages?.["proxy"]?.platforms]).toEqual([both, both]);
  expect(sidecarImages?.["proxy"]?.digest).not.toBe(image?.digest);
});
