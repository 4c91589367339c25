import { BATCH_RECORDS_MAX, fingerprintOf, type FleetCore, offerOf, serviceOf, type Signed } from "./core/mod.ts";

/** The kinds of records that make a node fetch a release. */
const OF_RELEASE: ReadonlySet<string> = new Set(["code", "size", "secret"]);

/** Offers records to a node that cannot be asked what it lacks. The offers are the messages of anti-entropy. */
export class RecordOffers {
  constructor(private readonly core: FleetCore) {}

  /** The fingerprints of this node's records. */
  fingerprints(): number[] {
    return this.#lasting().map(fingerprintOf);
  }

  /**
   * Returns offers of the records whose fingerprints are not `known`. `isWanted` gets the service of a record about a
   * release, and "" for all other records.
   */
  offers(known: ReadonlySet<number>, isWanted: (service: string) => boolean): { bytes: Uint8Array; count: number }[] {
    const records = this.#lasting().filter((record) =>
      !known.has(fingerprintOf(record)) && isWanted(OF_RELEASE.has(record.body.kind) ? serviceOf(record) : "")
    );
    return Array.from({ length: Math.ceil(records.length / BATCH_RECORDS_MAX) }, (_, index) => {
      const batch = records.slice(index * BATCH_RECORDS_MAX, (index + 1) * BATCH_RECORDS_MAX);
      return { bytes: offerOf(batch, this.core.records), count: batch.length };
    });
  }

  /** Takes another node's offers as on a link, and returns the number of new records. Throws `MalformedError`. */
  take(offers: readonly Uint8Array[]): number {
    const before = new Set(this.fingerprints());
    for (const offer of offers) this.core.spreader.answer(offer);
    return this.fingerprints().filter((fingerprint) => !before.has(fingerprint)).length;
  }

  /** A note, such as a report of load, is worthless after a few seconds. */
  #lasting(): Signed[] {
    const { records } = this.core;
    return [...records.table.all()].filter((record) => record.body.kind !== "note" && records.canTravel(record));
  }
}
