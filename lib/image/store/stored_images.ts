import { existsSync, openSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { tryLockShared } from "../../host/sys/mod.ts";
import {
  type Image,
  type ImageConfig,
  type ImageSurvey,
  type Platform,
  platformOf,
  surveyImage,
} from "../format/mod.ts";
import { readDocument } from "./blobs.ts";
import { pathIn } from "./paths.ts";

/** An image that is ready to run on this machine. */
export interface UnpackedImage {
  /** The folder with its files. All instances share it, so none may write to it. */
  readonly root: string;
  readonly config: ImageConfig;
}

/** Like `surveyImage`, for the stored documents. */
export function surveyStored(digest: string, wanted?: readonly Platform[]): ImageSurvey {
  return surveyImage(digest, readDocument, wanted);
}

/** An image with the platforms whose documents are stored; undefined if there is none. Its layers may be absent. */
export function storedImage(digest: string): Image | undefined {
  const { platforms, documents } = surveyStored(digest);
  return platforms.length === 0 ? undefined : { digest, platforms, documents };
}

/** The image for this machine's platform, if it is unpacked. */
export function unpackedImage(digest: string): UnpackedImage | undefined {
  const [image] = surveyStored(digest, [platformOf()]).platforms;
  if (image === undefined) return undefined;
  const root = pathIn("roots", image.manifest.digest);
  return existsSync(root) ? { root, config: image.config } : undefined;
}

/** Keeps the root of an unpacked image from being pruned until this process ends. Throws NOT_FOUND if it is too late. */
export function holdRoot(root: string): void {
  if (tryLockShared(openSync(root, "r")) && existsSync(root)) return;
  throw new CellError("NOT_FOUND", `the unpacked image ${root} is being removed`);
}
