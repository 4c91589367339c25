/** Finds the images of a service's sidecars, and compares them with the program's. */
import { posix } from "node:path";
import { CellError } from "../base/mod.ts";
import { CELL_KEYS, programSettings, type ServiceConfig, sharedPlatforms, sidecarReferences } from "./config/mod.ts";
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

/**
 * Warns of a sidecar's volumes and ports, because Cell takes defaults only from the program's image. `config` is `written`
 * with those defaults.
 */
export function sidecarWarnings(written: ServiceConfig, config: ServiceConfig, found: FoundSidecar): string[] {
  const { sidecar, reference, defaults: { volumes: declared, ports } } = found;
  const { image, http, isTcp } = programSettings(config);
  const { volumes, mounts, port } = image!;
  const subject = `${reference} of the sidecar ${sidecar}`;
  const wantsNoVolumes = volumes.length === 0 && written.settings?.[CELL_KEYS.image.volumes.path] !== undefined;
  const isLost = (path: string): boolean =>
    ![...volumes, ...Object.keys(mounts)].some((kept) => `${path}/`.startsWith(`${kept}/`));
  const warnings = (wantsNoVolumes ? [] : declared).map((path) => posix.resolve("/", path)).filter(isLost).map((path) =>
    `${subject} declares the volume ${path}, whose files are lost at each start. To keep them, add "${path}" to volumes`
  );
  const isPortGuessed = (http !== undefined || isTcp) && programSettings(written).image!.port === undefined;
  if (!isPortGuessed || ports.length === 0 || ports.includes(port!)) return warnings;
  const portWarning = `${subject} exposes the port ${ports[0]}, but callers reach the program at ${port ?? "$PORT"}. ` +
    `To have them reach the sidecar, write port = ${ports[0]} below [cell.${isTcp ? "tcp" : "http"}]`;
  return [...warnings, portWarning];
}
