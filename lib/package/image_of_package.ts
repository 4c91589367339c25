import { orElse } from "../base/mod.ts";
import type { ImageSettings } from "../service/proxy_protocol/mod.ts";
import { programSettings } from "./config/mod.ts";
import { packageManifest } from "./store/mod.ts";

/** The image's settings of a stored package; undefined if it has no image, or cannot be read. */
export function imageOfPackage(sha256: string): ImageSettings | undefined {
  return orElse(() => programSettings(packageManifest(sha256)).image, undefined);
}
