import { CellError, formatPublicKey } from "../../base/mod.ts";
import {
  createPinnedTrust,
  fingerprintOf,
  readCertificate,
  type Trust,
  type VerifiedIdentity,
} from "../identity/mod.ts";
import { type PresentedCertificates, verifyPresented } from "./peer_certificate.ts";

/** Whether instances of the cluster with this key ("ed25519:...") may connect. */
export type AdmitsCluster = (clusterKey: string) => boolean;

/**
 * Says who a client of another cluster is. Such a client shows its authority's certificate last; undefined if this one does not,
 * or shows that of `own`. Its service is named `SERVICE@KEY`, so that nothing takes it for a service of this cluster. Throws
 * UNAUTHENTICATED if its cluster is not admitted, and as `verifyIdentity`.
 */
export function foreignIdentity(
  shown: PresentedCertificates,
  own: Trust,
  admits: AdmitsCluster,
  address: string,
): VerifiedIdentity & { readonly clusterKey: string } | undefined {
  const der = shown.chain().at(-1);
  const authority = der && authorityIn(der);
  if (der === undefined || authority === undefined) return undefined;
  if (Buffer.compare(authority, own.caCertificate.publicKey) === 0) return undefined;
  const clusterKey = formatPublicKey(authority);
  if (!admits(clusterKey)) {
    throw new CellError(
      "UNAUTHENTICATED",
      `accepting a connection of ${address}: its cluster is not let in. If that is wrong, add "${clusterKey}" to ` +
        "[cell.access] allow in the cell.toml of the service, and deploy or run it again.",
    );
  }
  const identity = verifyPresented(shown, createPinnedTrust(der, fingerprintOf(authority)), address);
  return { ...identity, service: `${identity.service}@${clusterKey}`, clusterKey };
}

/** The key of a founder's certificate; undefined of any other. A grant has a URI. */
function authorityIn(der: Uint8Array): Uint8Array | undefined {
  try {
    const { isIssuer, pathLength, uri, publicKey } = readCertificate(der);
    return isIssuer && pathLength !== 0 && uri === undefined ? publicKey : undefined;
  } catch {
    return undefined;
  }
}
