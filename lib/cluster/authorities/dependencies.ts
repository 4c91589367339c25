import type { IssuedToken, Member, TokenRequest } from "../../service/agent_api/mod.ts";
import type { NodeIdentity, RootStore } from "../../net/identity/mod.ts";
import type { Tokens } from "../joining/mod.ts";
import type { RemoteNodes } from "../service_discovery/mod.ts";
import type { AuthorityManager } from "./authority_manager.ts";

/** The parts of a running `Network` that promotions, demotions and removals use. */
export interface AuthorityNetwork {
  readonly identity: NodeIdentity;
  readonly remoteNodes: RemoteNodes;
  readonly authorities: AuthorityManager;
  /** Removes a node from the cluster by applying a revocation that this node signed. */
  revoke(revocation: Uint8Array): void;
}

/** The parts of `Cluster` that `AuthorityService` uses. */
export interface AuthorityCluster {
  /** The running network, or undefined while the network is off. */
  readonly network: AuthorityNetwork | undefined;
  readonly tokens: Tokens;
  readonly overview: { members(): Promise<Member[]> };
  /** Returns the network. While it is off, throws FAILED_PRECONDITION with a message that starts with `what`. */
  networkFor(what: string): AuthorityNetwork;
  /** Returns the stored root list. Works while the network is off, too. */
  rootStore(): Promise<RootStore>;
  /** Creates a join token on this node. */
  createToken(request: TokenRequest): Promise<IssuedToken>;
}
