/** Finds the images of a service's sidecars, and compares them with the program's. */
import { posix } from "node:path";
import { CellError } from "../base/mod.ts";
import { programSettings, type ServiceConfig, sharedPlatforms, sidecarReferences } from "./config/mod.ts";
import type { FoundImage } from "./found_image.ts";

/** The image of a sidecar, as it is now. */
export interface FoundSidecar extends FoundImage {
  readonly sidecar: string;
  readonly reference: string;
}

/** Finds the sidecars' images. Throws INVALID_ARGUMENT if no platform has all of them and the `program`'s. */
export async function findSidecarImages(
  config: ServiceConfig,
  program: FoundImage,
  find: (reference: string) => Promise<FoundImage>,
): Promise<{ sidecars: FoundSidecar[]; notes: string[] }> {
  const { reference } = programSettings(config).image!;
  // A tag may move between two requests, and its users would then run different versions.
  const images = new Map([[reference, program]]);
  const sidecars: FoundSidecar[] = [];
  for (const one of sidecarReferences(config)) {
    images.set(one.reference, images.get(one.reference) ?? await find(one.reference));
    sidecars.push({ ...images.get(one.reference)!, ...one });
  }
  const all = [...images].map(([reference, { pinned }]) => ({ reference, ...pinned }));
  if (all.length > 1 && sharedPlatforms(all)!.length === 0) {
    const found = all.map(({ reference, platforms }) => `${reference} is for ${platforms.join(" and ")}`);
    throw new CellError("INVALID_ARGUMENT", `[cell] sidecars: no node can run all images: ${found.join(", and ")}`);
  }
  const notes = all.filter(({ platforms }) => program.pinned.platforms.some((one) => !platforms.includes(one)))
    .map(({ reference, platforms }) => `${reference} is only for ${platforms.join(" and ")}, and so is the service`);
  return { sidecars, notes };
}

/** Returns the defaults of the program's image, with the further volumes that the sidecars' images declare. */
export function withSidecarVolumes(
  written: ServiceConfig,
  defaults: FoundImage["defaults"],
  sidecars: readonly FoundSidecar[],
): FoundImage["defaults"] {
  const { volumes, mounts } = programSettings(written).image!;
  const covered = [...volumes, ...defaults.volumes, ...Object.keys(mounts)].map((path) => posix.resolve("/", path));
  const further = sidecars.flatMap((one) => one.defaults.volumes).map((path) => posix.resolve("/", path))
    .filter((path) => !covered.some((other) => `${path}/`.startsWith(`${other}/`)));
  return { ...defaults, volumes: [...defaults.volumes, ...further] };
}

/**
 * Warns of a sidecar's port, because Cell takes the port only from the program's image. `config` is `written` with the
 * image's defaults.
 */
export function sidecarWarnings(written: ServiceConfig, config: ServiceConfig, found: FoundSidecar): string[] {
  const { sidecar, reference, defaults: { ports } } = found;
  const { image, http, isTcp } = programSettings(config);
  const { port } = image!;
  const subject = `${reference} of the sidecar ${sidecar}`;
  const isPortGuessed = (http !== undefined || isTcp) && programSettings(written).image!.port === undefined;
  if (!isPortGuessed || ports.length === 0 || ports.includes(port!)) return [];
  const portWarning = `${subject} exposes the port ${ports[0]}, but callers reach the program at ${port ?? "$PORT"}. ` +
    `To have them reach the sidecar, write port = ${ports[0]} below [cell.${isTcp ? "tcp" : "http"}]`;
  return [portWarning];
}
