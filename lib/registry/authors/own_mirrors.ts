import { CellError } from "../../base/mod.ts";
import { MIRRORS_MAX } from "../core/mod.ts";
import { isNamedMirror } from "./named_mirror.ts";
import { changeOwnAuthor, type MirroredService, type OwnAuthor, ownAuthor } from "./own_signer.ts";

function isConfirmed(author: OwnAuthor, { mirror, service }: MirroredService): boolean {
  return isNamedMirror(author, mirror, service);
}

/**
 * Returns the services for which the author named a mirror, and which this machine has successfully published there.
 * Only their sources are pushed there without an explicit `publish`.
 */
export function notedServices(author: OwnAuthor, mirror: string): Set<string> {
  const noted = author.services.filter((one) => one.mirror === mirror && !one.isPending && isConfirmed(author, one));
  return new Set(noted.map(({ service }) => service));
}

/** The named mirrors at which the last publish of a service has not succeeded. */
export function pendingMirrors(author: OwnAuthor, service: string): string[] {
  return author.services.filter((one) => one.service === service && one.isPending && isConfirmed(author, one))
    .map(({ mirror }) => mirror);
}

/** The mirrors that Cell 0.2.0 recorded for a service, and may have chosen by itself. */
export function unconfirmedMirrors(author: OwnAuthor, service: string): string[] {
  return author.services.filter((one) => one.service === service && !isConfirmed(author, one))
    .map(({ mirror }) => mirror);
}

/**
 * Records a publish's mirrors before it pushes, so that the service's next publish uses the same ones. Replaces the
 * pending mirrors of an earlier publish, since the author may be correcting a wrong address.
 */
export function notePendingMirrors(service: string, mirrors: readonly string[]): Promise<void> {
  return changeOwnAuthor((author) => {
    // Mark the confirmed records of Cell 0.2.0 now, because the new records may hide the evidence for them.
    const marked = author.services.map((one): MirroredService =>
      isConfirmed(author, one) ? { ...one, isNamed: true } : one
    );
    const kept = marked.filter((one) =>
      one.service !== service || (one.isNamed ? !one.isPending : !mirrors.includes(one.mirror))
    );
    const added = [...new Set(mirrors)].filter((mirror) =>
      !kept.some((one) => one.service === service && one.mirror === mirror)
    ).map((mirror): MirroredService => ({ mirror, service, isPending: true, isNamed: true }));
    return { ...author, services: [...kept, ...added] };
  });
}

/**
 * Records that a mirror has accepted the history and these services. Adds it to the author's mirrors, up to
 * `MIRRORS_MAX`.
 */
export function notePushedMirror(mirror: string, services: ReadonlySet<string>): Promise<void> {
  return changeOwnAuthor((author) => {
    const kept = author.services.filter((one) => one.mirror !== mirror || !services.has(one.service));
    const added = [...services].map((service): MirroredService => ({
      mirror,
      service,
      isPending: false,
      isNamed: true,
    }));
    const mirrors = [...new Set([...author.mirrors, mirror])].slice(0, MIRRORS_MAX);
    return { ...author, mirrors, services: [...kept, ...added] };
  });
}

/** Stops all pushes to these mirrors, and forgets their services. Throws NOT_FOUND for an unknown mirror, or for none. */
export async function forgetOwnMirrors(mirrors: readonly string[]): Promise<void> {
  const known = ownAuthor();
  const all = known === undefined
    ? []
    : [...new Set([...known.mirrors, ...known.services.map(({ mirror }) => mirror)])];
  if (mirrors.length === 0 || mirrors.some((mirror) => !all.includes(mirror))) {
    throw new CellError("NOT_FOUND", `name one of this machine's own mirrors: ${all.join(", ") || "it has none"}`);
  }
  await changeOwnAuthor((author) => ({
    ...author,
    mirrors: author.mirrors.filter((mirror) => !mirrors.includes(mirror)),
    services: author.services.filter(({ mirror }) => !mirrors.includes(mirror)),
  }));
}
