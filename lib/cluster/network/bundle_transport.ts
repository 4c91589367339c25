import { CellError } from "../../base/mod.ts";
import {
  type Certificate,
  createNodeRequest,
  NODE_LIFETIME_MS,
  type NodeIdentity,
  nodeIdOf,
  readCertificate,
  verifyNode,
} from "../../net/identity/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { renewCertificate } from "../joining/mod.ts";
import type { NetworkContext } from "./network_context.ts";

/**
 * The age from which bundles renew a certificate. It is half of that on a link, since the bundles of several weeks may be
 * lost.
 */
const RENEW_AFTER_MS = NODE_LIFETIME_MS / 3;

/** Gives `lib/bundle` this node's identity, and the parts of membership that travel in bundles. */
export class BundleTransport {
  constructor(private readonly context: NetworkContext, private readonly authorities: AuthorityManager) {}

  get identity(): NodeIdentity {
    return this.context.identity;
  }

  get isAuthority(): boolean {
    return this.authorities.own !== undefined;
  }

  /** The signed list of the cluster's root keys. */
  roots(): Uint8Array {
    return this.context.trust.roots.encode();
  }

  /** The signed revocations of removed nodes. */
  revocations(): Uint8Array {
    return this.context.revocations.encode();
  }

  isRemoved(node: string): boolean {
    return this.context.revocations.has(node);
  }

  /** This node's signed request for a new certificate. */
  renewalRequest(): Uint8Array {
    return createNodeRequest(this.identity.key, this.identity.name);
  }

  /**
   * Verifies the certificate of a bundle's sender. Its `roots` come first, since a new authority may have issued it. They
   * are signed by the roots that this node knows. Throws UNAUTHENTICATED for an expired, removed or foreign node.
   */
  verifySender(certificate: Uint8Array, roots: Uint8Array): Certificate {
    this.context.trust.roots.merge(roots);
    return verifyNode(certificate, this.context.trust, Date.now(), "the bundle's sender").certificate;
  }

  /** Applies the revocations of another node, and drops any that no authority has signed. */
  takeRevocations(revocations: Uint8Array): void {
    this.context.startedGossip().takeRevocations(revocations);
  }

  /**
   * Issues a new certificate for the owner of `certificate`, if this node is an authority and that one is due. Like on a
   * link, an expired one is not renewed.
   */
  async renewIfDue(certificate: Uint8Array, request: Uint8Array): Promise<string | undefined> {
    const { own } = this.authorities;
    const { publicKey, name, notAfterMs } = readCertificate(certificate);
    const leftMs = notAfterMs - Date.now();
    if (own === undefined || leftMs <= 0 || leftMs > NODE_LIFETIME_MS - RENEW_AFTER_MS) return undefined;
    return await renewCertificate(own, request, { id: nodeIdOf(publicKey), name });
  }

  /** Adopts a new certificate for this node, unless it expires no later than the present one. Returns whether it did. */
  takeRenewal(certificatePem: string): boolean {
    return this.context.renewer.offer(certificatePem, ({ certificate }) => {
      verifyNode(certificate.der, this.context.trust, Date.now(), "the renewed certificate");
      if (certificate.name === this.identity.name) return;
      throw new CellError("PERMISSION_DENIED", `the renewed certificate has the name ${certificate.name}`);
    });
  }

  /** Records that bundles connect this node with another, which therefore stays a member while it is away. */
  noteExchange(id: string, name: string): void {
    if (/^(?:alive|suspect)$/.test(this.context.startedGossip().member(id)?.state ?? "")) return;
    this.context.known.noteBundle(id, name);
    this.context.options.changes.notify();
  }
}
