import { LINEAGE_MAX } from "../root_key_rules/mod.ts";
import { type Trust, type VerifiedIdentity, verifyIdentity } from "../identity/mod.ts";

/** The peer's certificates and the negotiated protocol, after the TLS handshake. */
export interface PresentedCertificates {
  /** DER of the peer's own certificate, of which it has proved to hold the key; undefined when it showed none. */
  readonly leaf: Uint8Array | undefined;
  /** The protocol that both sides agreed on. */
  readonly protocol: string | false | null;
  /** Returns the peer's certificate chain as DER, leaf first. The last is the founder's, if the peer sent that. */
  readonly chain: () => Uint8Array[];
}

/** One link of the chain that the runtime puts together. */
interface ChainLink {
  readonly raw?: Uint8Array;
  readonly issuerCertificate?: ChainLink;
}

/** The maximum length of a chain: the instance's certificate, the node's, the grants, and the founder's. */
const CHAIN_LENGTH_MAX = LINEAGE_MAX + 3;

/** Returns the certificates that the peer has presented on a runtime socket. */
export function presentedTo(socket: Bun.Socket<unknown>): PresentedCertificates {
  return {
    leaf: socket.getPeerX509Certificate()?.raw,
    protocol: socket.alpnProtocol,
    // Passing false to `getPeerCertificate` returns the whole chain, which is how node:tls gets it. The cast is needed
    // because Bun's types omit that parameter.
    chain: () =>
      chainOf((socket.getPeerCertificate as (leafOnly: boolean) => ChainLink | undefined).call(socket, false)),
  };
}

/** DER of the certificates of a chain. The last one of a whole chain is its own issuer. */
export function chainOf(leaf: ChainLink | undefined): Uint8Array[] {
  const links = new Set<ChainLink>();
  for (let link = leaf; link?.raw !== undefined && !links.has(link); link = link.issuerCertificate) {
    if (links.add(link).size === CHAIN_LENGTH_MAX) break;
  }
  return [...links].map(({ raw }) => raw!);
}

/**
 * Verifies a peer like `verifyIdentity`. If that fails, it learns the grants in the peer's chain and tries again: a
 * node that was offline during a promotion has no other way to learn the new root.
 */
export function verifyPresented(shown: PresentedCertificates, trust: Trust, address: string): VerifiedIdentity {
  try {
    return verifyIdentity(shown.leaf, trust, Date.now(), address);
  } catch (error) {
    const known = trust.roots.list.roots().length;
    if (shown.leaf !== undefined) trust.roots.learn(shown.chain());
    if (trust.roots.list.roots().length === known) throw error;
    return verifyIdentity(shown.leaf, trust, Date.now(), address);
  }
}
