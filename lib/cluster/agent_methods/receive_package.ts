import { notStartedError } from "../../base/mod.ts";
import { storeArchive } from "../../package/mod.ts";

/** The maximum number of concurrent uploads. Each can use a package's worth of disk space before it is verified. */
const RECEIVING_MAX = 8;

let receiving = 0;

/**
 * Stores a package that another node has built. Throws INVALID_ARGUMENT if the content does not match the hash;
 * RESOURCE_EXHAUSTED if the package is too large, the disk is full or too many uploads are running; DEADLINE_EXCEEDED
 * if the upload stalls. A failed upload leaves no files behind. With `base`, the archive omits
 * the files that this stored package has.
 */
export async function receivePackage(
  sha256: string,
  archive: AsyncIterable<Uint8Array>,
  base?: string,
  makeRoom?: () => Promise<void>,
): Promise<void> {
  if (receiving >= RECEIVING_MAX) {
    throw notStartedError(
      "RESOURCE_EXHAUSTED",
      `storing a package: ${RECEIVING_MAX} are being received already. Try again.`,
      { retryable: true, data: { limit: "RECEIVING_MAX" } },
    );
  }
  receiving++;
  try {
    await storeArchive(sha256, archive, base, { makeRoom });
  } finally {
    receiving--;
  }
}
