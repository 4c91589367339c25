/** A node that signs records, as its certificate describes it. */
export interface RecordWriter {
  readonly id: string;
  readonly name: string;
  readonly certificate: Uint8Array;
  /** The certificate's expiry time. Records signed before it stay valid. */
  readonly notAfterMs: number;
  /** Whether the cluster's authority has issued the certificate, and has not removed the node. */
  readonly isVouched: boolean;
  verify(bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** Signs this node's records, and looks up and checks the certificates of other record writers. */
export interface FleetKeys {
  /** The id of this node. */
  readonly self: string;
  sign(bytes: Uint8Array): Uint8Array;
  /** The present certificate of this node or of a member that gossip knows. */
  certificateOf(node: string): Uint8Array | undefined;
  /** Parses a certificate. Returns undefined if the bytes are not a certificate. */
  identify(certificate: Uint8Array): RecordWriter | undefined;
}

/**
 * Stores the certificates of the nodes that have signed records, to send with those records. A new node must be able to
 * verify a record while its writer, such as a laptop, is offline.
 */
export class WriterCertificates {
  readonly #writers = new Map<string, RecordWriter>();
  /**
   * The certificate that gossip last reported for each member, so that an unchanged certificate is not checked again.
   */
  readonly #seen = new Map<string, Uint8Array>();

  /** `onNew` is called with each certificate that has to be stored. */
  constructor(private readonly keys: FleetKeys, private readonly onNew: (certificate: Uint8Array) => void) {}

  /** Returns the writer with this node id, after picking up the member's current certificate from gossip. */
  get(node: string): RecordWriter | undefined {
    const certificate = this.keys.certificateOf(node);
    if (certificate !== undefined && certificate !== this.#seen.get(node)) {
      this.#seen.set(node, certificate);
      this.accept(certificate);
    }
    return this.#writers.get(node);
  }

  all(): Iterable<RecordWriter> {
    return this.#writers.values();
  }

  /**
   * Stores a certificate from another node if it is trusted, and the known certificate is untrusted or expires earlier.
   */
  accept(certificate: Uint8Array): void {
    const writer = this.keys.identify(certificate);
    if (writer?.isVouched !== true) return;
    const known = this.#writers.get(writer.id);
    if (known?.isVouched === true && known.notAfterMs >= writer.notAfterMs) return;
    this.#writers.set(writer.id, writer);
    this.onNew(certificate);
  }

  /**
   * Loads a certificate from this node's record file. An untrusted certificate is kept too, since it supplies the
   * node's name.
   */
  restore(certificate: Uint8Array): void {
    const writer = this.keys.identify(certificate);
    if (writer !== undefined) this.#writers.set(writer.id, writer);
  }

  /** Checks a node's certificate again, after a change of trust. */
  review(node: string): void {
    const known = this.#writers.get(node);
    if (known !== undefined) this.restore(known.certificate);
    this.#seen.delete(node);
  }

  forget(node: string): void {
    this.#writers.delete(node);
    this.#seen.delete(node);
  }
}
