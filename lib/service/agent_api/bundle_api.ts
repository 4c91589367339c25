/** The text with which every bundle begins. */
export const BUNDLE_MAGIC = "cell bundle\n";

/** The contents of a bundle, or of an import the parts that were new. */
export interface BundleReport {
  /** The name of the other node. */
  node: string;
  bytes: number;
  events: number;
  /** Of an export, the events that did not fit. Of an import, those that wait behind a gap. */
  eventsLeft: number;
  /** Of an import, this node's events that the sender has acknowledged. */
  acknowledged: number;
  records: number;
  /** The services whose packages it has. */
  packages: string[];
  /** The number of encrypted values and lists of them. */
  sealedFiles: number;
  /** Whether it has a new certificate for the receiver. */
  isRenewal: boolean;
  warnings: string[];
}

/** A piece of a bundle's file, or after the last piece the report. */
export type BundlePiece = { kind: "bytes"; bytes: Uint8Array } | { kind: "report"; report: BundleReport };

/** The methods of the service `nucleus` behind `cell bundle`. */
export interface BundleApi {
  /** Makes a bundle of all that `node` lacks as far as this node knows, or of the most urgent `bytesMax`. */
  exportBundle(node: string, bytesMax: number | null): AsyncGenerator<BundlePiece, void, void>; // @remote
  /** Verifies a whole bundle, and then applies it. Throws, and changes nothing, if it is damaged or not for this node. */
  importBundle(bytes: AsyncIterable<Uint8Array>): Promise<BundleReport>; // @remote
}
