import type { ImageRuntime } from "../image/format/mod.ts";
import type { ImageDefaults } from "./config/mod.ts";
import type { PinnedImage } from "./format/mod.ts";

/** The image that a reference leads to. */
export interface FoundImage {
  readonly pinned: PinnedImage;
  readonly defaults: ImageDefaults;
  readonly runtime?: ImageRuntime | undefined;
  /** The real path of a local image's folder or archive, or of a Dockerfile. */
  readonly path?: string;
}
