import { fullName, orElse } from "../../base/mod.ts";
import { packageManifest, programSettings, roleOf } from "../../package/mod.ts";
import type { StoredService } from "../../state/mod.ts";

/** The facts that decide when a service drains as its node stops. */
export interface StoppingService {
  readonly name: string;
  readonly callees: readonly string[];
  /** A leased service drains only with the release of its lease, so that another node can start it at once. */
  readonly isLeased: boolean;
}

/** Finds the callees in the services' imports and `uses`. A gateway may call every service. */
export function stoppingServices(services: readonly StoredService[]): StoppingService[] {
  const calleesOf = (sha256: string): string[] => {
    if (roleOf(sha256) === "gateway") return services.map(({ name }) => name);
    const manifest = packageManifest(sha256);
    return [...Object.keys(manifest.remoteImports), ...programSettings(manifest).uses]
      .map((name) => fullName(name, manifest));
  };
  return services.map(({ name, releases }) => ({
    name,
    // A damaged package must not keep the node from stopping.
    callees: releases.flatMap((release) => orElse(() => calleesOf(release.package), [])).filter((one) => one !== name),
    isLeased: releases.some(({ marks }) => marks.isLeased),
  }));
}

/** The services that drain before the others: they call one that is running, and none that is running calls them. */
export function firstToDrain(running: readonly StoppingService[]): string[] {
  const names = new Set(running.map(({ name }) => name));
  const called = new Set(running.flatMap(({ callees }) => callees));
  return running
    .filter(({ name, callees, isLeased }) => !isLeased && !called.has(name) && callees.some((one) => names.has(one)))
    .map(({ name }) => name);
}
