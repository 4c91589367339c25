import { CellError, MIB } from "../../base/mod.ts";
import { CRON_EVENT } from "./service_events.ts";

/** The maximum size of one event, encoded as MessagePack. */
export const PAYLOAD_BYTES_MAX = 1 * MIB;
/** The maximum number of characters in an event's ordering key. A longer key is truncated and ends in its hash. */
export const KEY_LENGTH_MAX = 256;

/** Throws INVALID_ARGUMENT for a name, an id, a value or a key that no published event may have. */
export function assertPublishable(event: string, id: string, payload: Uint8Array, key: string | null = null): void {
  if (event === CRON_EVENT || id.startsWith("cron-")) {
    const message = `the name ${CRON_EVENT} and ids that begin with "cron-" are for schedules: see cell events run`;
    throw new CellError("INVALID_ARGUMENT", message);
  }
  if (!/^[\w-]{8,64}$/.test(id)) {
    throw new CellError("INVALID_ARGUMENT", `its id must be 8 to 64 letters, digits, "-" or "_"`);
  }
  if (payload.length > PAYLOAD_BYTES_MAX) {
    throw new CellError("INVALID_ARGUMENT", `it has ${payload.length} bytes, and the limit is 1 MiB`);
  }
  if (key !== null && key.length > KEY_LENGTH_MAX) {
    throw new CellError("INVALID_ARGUMENT", `its key has ${key.length} characters, and may have ${KEY_LENGTH_MAX}`);
  }
}
