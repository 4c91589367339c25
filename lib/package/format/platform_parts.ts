/**
 * A package that was built for its nodes has one part for each of their platforms. The first part lies where any tree
 * does, and each further one below `platforms/NAME/`. A machine sees the tree of its own part as the manifest's `tree`.
 */
import { CellError } from "../../base/mod.ts";
import { parseTree, PLATFORMS_FOLDER, type TreeManifest } from "./tree_manifest.ts";

/** Cell runs on six platforms. */
export const PARTS_MAX = 6;
const PLATFORM = "(?:linux|darwin)-(?:x64|arm64)(?:-glibc|-musl)?";
const PART_FOLDER = new RegExp(`^${PLATFORMS_FOLDER}/(?:${PLATFORM})/`);

/** The part of a package for one platform. */
export interface PlatformPart {
  /** Such as "linux-arm64-glibc". The part for an image names no C library, because the image brings its own. */
  readonly platform: string;
  /** A program that only the nodes with the right interpreter have, such as "python3.11". */
  readonly program?: string;
  /** Absent if the part has the files of the first. */
  readonly tree?: TreeManifest;
}

/** Reads the `parts` of a manifest with these files. Throws INVALID_ARGUMENT. */
export function parseParts(value: unknown, files: readonly string[]): PlatformPart[] {
  const wrong = (): CellError => new CellError("INVALID_ARGUMENT", `parts: expected 1 to ${PARTS_MAX} platforms`);
  if (!Array.isArray(value) || value.length === 0 || value.length > PARTS_MAX) throw wrong();
  return value.map((part): PlatformPart => {
    const { platform, program, tree }: Record<string, unknown> = Object(part);
    if (typeof platform !== "string" || platform.match(PLATFORM)?.[0] !== platform) throw wrong();
    return {
      platform,
      ...typeof program === "string" && { program },
      ...tree !== undefined && { tree: parseTree(tree, files) },
    };
  });
}

/**
 * Maps the files of further parts to the equal files of the first part. Such a duplicate is not sent, and is stored as
 * a hard link.
 */
export function duplicatesIn(files: { readonly [name: string]: string }): Map<string, string> {
  const pairs = Object.keys(files).filter((name) => PART_FOLDER.test(name))
    .map((name) => [name, name.replace(PART_FOLDER, "")] as const);
  return new Map(pairs.filter(([name, original]) => !PART_FOLDER.test(original) && files[name] === files[original]));
}
