import { shortName } from "../base/mod.ts";
import { dataDirectory } from "../host/home/mod.ts";
import type { Container } from "../image/container/mod.ts";
import { type Package, programSettings, serviceFiles } from "../package/mod.ts";

/** Opens the container of a package; undefined if it has no image. Throws like `Container.open`. */
export async function openContainer(
  opened: Package,
  purpose: "instance" | "exec" | "before_release",
  log: (line: string) => void,
): Promise<Container | undefined> {
  const { manifest, manifest: { service } } = opened;
  if (manifest.image === undefined) return undefined;
  const { Container, takeContainerOrder } = await import("../image/container/mod.ts");
  const { image, uses, peers } = programSettings(manifest);
  return await Container.open(takeContainerOrder(), {
    ...image!,
    service,
    shortName: shortName(service, manifest),
    dataFolder: dataDirectory(service),
    filesFolder: serviceFiles(opened).folder,
    uses,
    peers,
    limits: manifest.capsid?.limits ?? {},
    isTask: purpose !== "instance",
    seesKeptFiles: purpose === "exec",
  }, log);
}
