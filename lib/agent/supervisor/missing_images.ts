import { ImageWaits } from "../images/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import type { Supervision } from "./supervision.ts";
import { abortCandidate } from "./abort_candidate.ts";

/** Creates a supervisor's `ImageWaits`. A candidate whose image cannot be pulled is aborted; any other release waits. */
export function imageWaitsOf(supervisor: Supervision): ImageWaits {
  const { deployed, options: { images } } = supervisor;
  const releasesOf = (service: string, sha256: string): StoredRelease[] =>
    images.isClosed ? [] : deployed.get(service)?.releases.filter((release) => release.package === sha256) ?? [];
  const tell = (service: string, level: "info" | "error", message: string): void =>
    supervisor.apply([{ kind: "event", service, number: undefined, level, message }]);
  return new ImageWaits(images, {
    isNeeded: (service, sha256) => releasesOf(service, sha256).length > 0,
    tell,
    settle(service, sha256, failure) {
      const newest = releasesOf(service, sha256).at(-1);
      if (newest === undefined) return;
      if (failure === undefined || newest.role !== "candidate") return supervisor.refreshSpec(service);
      abortCandidate(supervisor, service, newest.number, failure);
    },
  });
}
