/** The two things that Cell needs to know of a Dockerfile's text. buildah reads all the rest. */
import { posix } from "node:path";

/** Returns the id of each secret that a `RUN` mounts. */
export function secretsNamedIn(dockerfile: string): string[] {
  const mounts = [...dockerfile.replace(/^[ \t]*#.*/gm, "").matchAll(/--mount=(\S+)/g)].map(([, options]) =>
    Object.fromEntries(options!.replace(/["'\\]/g, "").split(",").map((option) => option.split("=")))
  );
  const ids = mounts.filter(({ type }) => type === "secret").map(({ id, target = "" }) => id ?? posix.basename(target));
  return [...new Set<string>(ids)].filter((id) => /^[\w.-]+$/.test(id));
}

/** Removes `--link`, which only speeds up Docker's cache. buildah before 1.41 refuses it, and Fly's generators write it. */
export function withoutLinks(dockerfile: string): string {
  return dockerfile.replace(/^([ \t]*(?:COPY|ADD)(?:[ \t]+--\S+)*?)[ \t]+--link(?:=\w+)?(?=\s)/gim, "$1");
}
