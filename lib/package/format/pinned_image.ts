import { CellError } from "../../base/mod.ts";

/** The exact image of a release. */
export interface PinnedImage {
  /** The digest that the reference led to at the deploy: that of an index, or of the only manifest. */
  readonly digest: string;
  /** The platforms that the image has, such as "linux-x64". */
  readonly platforms: readonly string[];
}

/** Reads an image of a package's manifest. Throws INVALID_ARGUMENT if it is malformed. */
export function parsePinnedImage(value: unknown, where = "image"): PinnedImage {
  const { digest, platforms }: PinnedImage = Object(value);
  const isDigest = typeof digest === "string" && /^sha256:[0-9a-f]{64}$/.test(digest);
  const isPlatform = (name: unknown): boolean => typeof name === "string" && /^linux-\w+$/.test(name);
  if (isDigest && Array.isArray(platforms) && platforms.every(isPlatform)) return { digest, platforms };
  throw new CellError("INVALID_ARGUMENT", `${where}: expected a digest and a list of platforms`);
}
