import type { IssuedToken, Member, TokenRequest } from "../../service/agent_api/mod.ts";
import type { NodeIdentity, RootStore } from "../../net/identity/mod.ts";
import type { Tokens } from "../joining/mod.ts";
import type { RemoteNodes } from "../service_discovery/mod.ts";
import type { AuthorityManager } from "./authority_manager.ts";

/** What promotions, demotions and removals need of a running `Network`. */
export interface AuthorityNetwork {
  readonly identity: NodeIdentity;
  readonly remoteNodes: RemoteNodes;
  readonly authorities: AuthorityManager;
  /** Shuts a node out, by a revocation that was signed here. */
  revoke(revocation: Uint8Array): void;
}

/** What `AuthorityService` needs of a `Cluster`. */
export interface AuthorityCluster {
  /** Undefined while the network is off. */
  readonly network: AuthorityNetwork | undefined;
  readonly tokens: Tokens;
  readonly overview: { members(): Promise<Member[]> };
  /** The network. Throws FAILED_PRECONDITION, beginning with `what`, while it is off. */
  networkFor(what: string): AuthorityNetwork;
  /** The list of roots, also while the network is off. */
  rootStore(): Promise<RootStore>;
  /** Makes a token on this node. */
  createToken(request: TokenRequest): Promise<IssuedToken>;
}
