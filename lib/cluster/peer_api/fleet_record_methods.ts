import { MIB, SECOND } from "../../base/mod.ts";
import type { Method, Type } from "../../schema/mod.ts";

/** One step of an exchange of records may take this long. */
export const RECORDS_MS_MAX = 10 * SECOND;

const exchanged: Type = { kind: "bytes", maxLength: 2 * MIB };

/** The method by which two agents compare the records of kept services. Agents of 5e40779 do not have it. */
export const FLEET_METHODS: { readonly records: Omit<Method, "gene"> } = {
  records: { params: [{ name: "request", type: exchanged }], result: exchanged, idempotent: true },
};

/** The fleet of this node, as other agents reach it. */
export interface FleetListener {
  /** A broadcast record has arrived, unchecked. */
  onRecord(bytes: Uint8Array): void;
  /** Throws UNAVAILABLE while the fleet is not ready, and INVALID_ARGUMENT. */
  answer(request: Uint8Array): Uint8Array;
}
