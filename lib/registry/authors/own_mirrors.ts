import { CellError } from "../../base/mod.ts";
import { MIRRORS_MAX } from "../core/mod.ts";
import { changeOwnAuthor, type MirroredService, type OwnAuthor, ownAuthor } from "./own_signer.ts";

/**
 * Returns the services that this machine has successfully published to a mirror. Only their sources are pushed there
 * without an explicit `publish`.
 */
export function notedServices({ services }: OwnAuthor, mirror: string): Set<string> {
  return new Set(services.filter((one) => one.mirror === mirror && !one.isPending).map(({ service }) => service));
}

/** The mirrors at which the last publish of a service has not succeeded. */
export function pendingMirrors({ services }: OwnAuthor, service: string): string[] {
  return services.filter((one) => one.service === service && one.isPending).map(({ mirror }) => mirror);
}

/**
 * Records a publish's mirrors before it pushes, so that the service's next publish uses the same ones. Replaces the
 * pending mirrors of an earlier publish, since the author may be correcting a wrong address.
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

/**
 * Records that a mirror has accepted the history and these services. Adds it to the author's mirrors, up to
 * `MIRRORS_MAX`.
 */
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
