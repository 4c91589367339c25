import { abbreviatedList, CellError } from "../../base/mod.ts";
import { invalidImage, quoted } from "../format/mod.ts";

/** An image in a folder or an archive. */
export interface Candidate {
  /** Equal for the candidates that are one image. */
  readonly id: string;
  /** Tags, or whole names such as "docker.io/library/app:1". */
  readonly names: readonly string[];
}

/** The image with a tag. Without a tag it is the only image, or else "latest". Throws NOT_FOUND and INVALID_ARGUMENT. */
export function chooseByTag<T extends Candidate>(candidates: readonly T[], tag: string | undefined): T {
  const isOne = (some: readonly T[]): boolean => new Set(some.map(({ id }) => id)).size === 1;
  if (candidates.length === 0) throw invalidImage("it contains no image");
  if (tag === undefined && isOne(candidates)) return candidates[0]!;
  const wanted = tag ?? "latest";
  const matches = (name: string): boolean =>
    name === wanted || name.endsWith(`:${wanted}`) || name.endsWith(`/${wanted}`);
  const chosen = candidates.filter(({ names }) => names.some(matches));
  if (isOne(chosen)) return chosen[0]!;
  const known = abbreviatedList(candidates.flatMap(({ names }) => names).filter((name) => name !== "").map(quoted)) ||
    "none";
  if (tag !== undefined && chosen.length === 0) {
    throw new CellError("NOT_FOUND", `it lacks this tag. Its tags: ${known}`);
  }
  throw invalidImage(`it contains several images. Add a colon and a tag to the path. Its tags: ${known}`);
}
