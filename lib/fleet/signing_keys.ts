import type { FleetTransport } from "../cluster/network/mod.ts";
import { type NodeIdentity, nodeIdOf, readCertificate, verifyNodeSignature } from "../net/identity/mod.ts";
import type { FleetKeys, RecordWriter } from "./core/mod.ts";

/**
 * Returns this node's signing key and its checks of other writers. Without a `link`, the node cannot check certificates
 * against the cluster's roots. It then receives no records, and keeps trusting the writers in its own file.
 */
export function signingKeysOf(identity: NodeIdentity, link: FleetTransport | undefined): FleetKeys {
  const identify = (certificate: Uint8Array): RecordWriter | undefined => {
    try {
      const { name, publicKey, notAfterMs } = readCertificate(certificate);
      const id = nodeIdOf(publicKey);
      const isVouched = id === identity.nodeId || (link?.vouchesFor(certificate) ?? true);
      const verify = (bytes: Uint8Array, signature: Uint8Array) => verifyNodeSignature(publicKey, bytes, signature);
      return { id, name, certificate, notAfterMs, isVouched, verify };
    } catch {
      return undefined;
    }
  };
  return {
    self: identity.nodeId,
    sign: (bytes) => identity.sign(bytes),
    certificateOf: (node) =>
      link?.certificateOf(node) ?? (node === identity.nodeId ? identity.certificate.der : undefined),
    identify,
  };
}
