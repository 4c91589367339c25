import type { ServiceSpec } from "../core/mod.ts";
import { scalingModeOf } from "../deployed/mod.ts";
import { timeoutsOf } from "../process/mod.ts";
import { type StoredRelease, type StoredService, survivingReleases } from "../../state/mod.ts";

/** The parts of a spec that the store does not have. */
export interface UnstoredFacts extends Pick<ServiceSpec, "swap" | "isRole"> {
  blockOf(release: StoredRelease): ServiceSpec["releases"][0]["blocked"];
}

/** Converts a stored service into the core's spec. */
export function specOf(service: StoredService, { blockOf, ...facts }: UnstoredFacts): ServiceSpec {
  const newest = service.releases.findLast(({ role }) => role === "active");
  const releases = service.releases.map((release) => {
    const isOld = release.role === "active" && release !== newest && newest?.marks.kept !== undefined;
    const ofSpecies = { isOld, maySleep: isOld && release.marks.maySleep === true };
    const beside = release.role === "active"
      ? []
      : survivingReleases(service.releases, release).map(({ number }) => number);
    return { ...release, ...ofSpecies, beside, timeouts: timeoutsOf(release.package), blocked: blockOf(release) };
  });
  const mode = scalingModeOf(service);
  const minReplicas = Math.min(mode === "fixed" ? Infinity : service.minReplicas, service.replicas);
  const isScaled = mode === "auto";
  const { beforeTrial } = service.earlier;
  const isOtherNumber = beforeTrial !== undefined && scalingModeOf(beforeTrial) !== "auto" &&
    (isScaled || beforeTrial.replicas !== service.replicas);
  const replicasBeforeTrial = isOtherNumber ? beforeTrial.replicas : undefined;
  return { ...service, ...facts, releases, minReplicas, isScaled, replicasBeforeTrial };
}
