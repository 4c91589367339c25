import { readArchive } from "../../../lib/project/package/mod.ts";
import { ConsensusRole } from "../../../lib/store/mod.ts";

/** The store's role. It sends its own package to the node of a new member, and `lib/store` may not import packages. */
export function consensusRole(): ConsensusRole {
  return new ConsensusRole((agent, sha256) => agent.storePackage(sha256, readArchive(sha256)));
}
