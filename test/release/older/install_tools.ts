/**
 * Builds the binaries of all releases.
 *
 * @takes 70 seconds
 */
import { buildReleasedBinaries, RELEASED_COMMITS } from "../fixtures/released_binary.ts";

await buildReleasedBinaries(...RELEASED_COMMITS);
