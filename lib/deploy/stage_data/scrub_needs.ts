import { fullName } from "../../base/mod.ts";
import { databaseOf } from "../../package/databases/mod.ts";
import { programSettings, releaseSettings } from "../../package/mod.ts";
import { reachableFrom } from "../../project/app/mod.ts";
import type { PreviewedRelease } from "../model/mod.ts";

/** The services with `[cell] scrub`. */
export function scrubbingServices(releases: readonly PreviewedRelease[]): string[] {
  return releases.filter(({ built }) => releaseSettings(built.config).scrub).map(({ built }) => built.service);
}

/**
 * The services that run during the scrub: the databases, and the servers that a scrubbing service uses, also through
 * other servers. Any other program could act on the original rows.
 */
export function scrubServers(releases: readonly PreviewedRelease[]): string[] {
  const servers = releases.filter(isServer);
  const needs = new Map(servers.map((one) => [one.built.service, usedBy(one)]));
  const scrubbing = scrubbingServices(releases);
  const used = releases.filter(({ built }) => scrubbing.includes(built.service)).flatMap(usedBy)
    .flatMap((service) => [...reachableFrom(service, needs)]);
  return servers.filter(({ built }) => databaseOf(built.config) || used.includes(built.service))
    .map(({ built }) => built.service);
}

/** The services in a release's `uses`. */
export function usedBy({ app, stage, built }: PreviewedRelease): string[] {
  return programSettings(built.config).uses.map((name) => fullName(name, { app, stage }));
}

/** Whether a release only answers TCP connections, as a database does. */
function isServer({ built: { config, events } }: PreviewedRelease): boolean {
  return programSettings(config).isTcp && Object.keys(events?.handles ?? {}).length === 0;
}
