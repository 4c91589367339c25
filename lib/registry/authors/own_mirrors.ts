import { CellError } from "../../base/mod.ts";
import { MIRRORS_MAX } from "../core/mod.ts";
import { changeOwnAuthor, type MirroredService, type OwnAuthor, ownAuthor } from "./own_signer.ts";

/** The remembered mirrors, and then those whose first push has not succeeded yet. */
export function ownMirrors({ mirrors, services }: OwnAuthor): string[] {
  return [...new Set([...mirrors, ...services.map(({ mirror }) => mirror)])];
}

/** The services that this machine has noted for a mirror, pending ones included. */
export function notedServices({ services }: OwnAuthor, mirror: string): Set<string> {
  return new Set(services.filter((one) => one.mirror === mirror).map(({ service }) => service));
}

/**
 * Notes the mirrors of a publish before it pushes, so that a later push can complete it. Drops the pending notes of an earlier
 * publish of the service: the author may be correcting a wrong address.
 */
export function notePendingMirrors(service: string, mirrors: readonly string[]): Promise<void> {
  return changeOwnAuthor((author) => {
    const kept = author.services.filter((one) => one.service !== service || !one.isPending);
    const added = [...new Set(mirrors)].filter((mirror) =>
      !kept.some((one) => one.service === service && one.mirror === mirror)
    );
    return { ...author, services: [...kept, ...added.map((mirror) => ({ mirror, service, isPending: true }))] };
  });
}

/** Notes that a mirror has taken the history and these services. Remembers the mirror, unless `MIRRORS_MAX` are remembered. */
export function notePushedMirror(mirror: string, services: ReadonlySet<string>): Promise<void> {
  return changeOwnAuthor((author) => {
    const kept = author.services.filter((one) => one.mirror !== mirror || !services.has(one.service));
    const added = [...services].map((service): MirroredService => ({ mirror, service, isPending: false }));
    const mirrors = [...new Set([...author.mirrors, mirror])].slice(0, MIRRORS_MAX);
    return { ...author, mirrors, services: [...kept, ...added] };
  });
}

/** Stops all pushes to these mirrors, and forgets their services. Throws NOT_FOUND for an unknown mirror, or for none. */
export async function forgetOwnMirrors(mirrors: readonly string[]): Promise<void> {
  const known = ownAuthor();
  const all = known === undefined ? [] : ownMirrors(known);
  if (mirrors.length === 0 || mirrors.some((mirror) => !all.includes(mirror))) {
    throw new CellError("NOT_FOUND", `name one of this machine's own mirrors: ${all.join(", ") || "it has none"}`);
  }
  await changeOwnAuthor((author) => ({
    ...author,
    mirrors: author.mirrors.filter((mirror) => !mirrors.includes(mirror)),
    services: author.services.filter(({ mirror }) => !mirrors.includes(mirror)),
  }));
}
