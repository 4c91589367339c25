import { readArchive } from "../../../lib/package/mod.ts";
import { ConsensusRole } from "../../../lib/store/mod.ts";

/**
 * Creates the store's role. The role sends its own package to a new member's node, and gets that function from here
 * because `lib/store` may not import the package code.
 */
export function consensusRole(): ConsensusRole {
  return new ConsensusRole((agent, sha256) => agent.storePackage(sha256, readArchive(sha256)));
}
