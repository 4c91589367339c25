import type { FleetKeys } from "../mod.ts";

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** Stands in for a cluster's authority. A certificate is "id name", and a signature is a hash of the id and the bytes. */
export class FakeAuthority {
  readonly removed = new Set<string>();
  readonly #certificates = new Map<string, Uint8Array>();
  notAfterMs = Infinity;

  /** `isKnown` says whether gossip has brought a member's certificate to this node. */
  keysOf(self: string, name: string, isKnown: (node: string) => boolean = () => true): FleetKeys {
    if (!this.#certificates.has(self)) this.#certificates.set(self, ENCODER.encode(`${self} ${name}`));
    return {
      self,
      sign: (bytes) => fakeSignature(self, bytes),
      certificateOf: (node) => (node === self || isKnown(node) ? this.#certificates.get(node) : undefined),
      identify: (certificate) => {
        const [id = "", name = ""] = DECODER.decode(certificate).split(" ");
        const isVouched = this.#certificates.has(id) && !this.removed.has(id);
        const verify = (bytes: Uint8Array, signature: Uint8Array) =>
          Buffer.compare(fakeSignature(id, bytes), signature) === 0;
        return { id, name, certificate, notAfterMs: this.notAfterMs, isVouched, verify };
      },
    };
  }
}

export function fakeSignature(node: string, bytes: Uint8Array): Uint8Array {
  return new Bun.CryptoHasher("sha512").update(node).update(bytes).digest();
}
