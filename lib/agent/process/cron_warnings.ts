import { needsRootForCron } from "../../image/cron/mod.ts";
import { unpackedImage } from "../../image/store/mod.ts";
import { imagesOfPackage, type PackageManifest, programSettings, serviceFiles } from "../../package/mod.ts";
import type { SidecarImage } from "../../service/proxy_protocol/mod.ts";

const PROBLEM = "starts cron, which runs its jobs only as root";

/** Returns the warnings for the containers of a package whose cron would run nothing. Undefined while this node lacks an image. */
export function cronWarnings(path: string, manifest: PackageManifest): string[] | undefined {
  const { image, command } = programSettings(manifest);
  if (image === undefined) return [];
  if (imagesOfPackage(manifest).some(({ digest }) => unpackedImage(digest) === undefined)) return undefined;
  const shared = { filesFolder: serviceFiles({ path, manifest }).folder, mounts: image.mounts, volumes: image.volumes };
  const needsRoot = (digest: string | undefined, settings: Omit<SidecarImage, "image">): boolean => {
    const unpacked = digest === undefined ? undefined : unpackedImage(digest);
    return unpacked !== undefined && needsRootForCron({ ...settings, ...unpacked, ...shared });
  };
  const own = manifest.image?.digest;
  const sidecars = Object.entries(image.sidecars ?? {});
  const ofImage = needsRoot(own, { ...image, command: command! }) ||
    sidecars.some(([, one]) => !("image" in one) && needsRoot(own, { ...image, entrypoint: [], command: one }));
  const others = sidecars.filter(([name, one]) =>
    "image" in one && needsRoot(manifest.sidecarImages?.[name]?.digest, one)
  );
  return [
    ...ofImage ? [`the image ${PROBLEM}. Write user = "root" below [cell]`] : [],
    ...others.map(([name]) => `the sidecar ${name} ${PROBLEM}. Write user = "root" beside its image`),
  ];
}
