/** Builds the binaries of all releases. */
import { buildReleasedBinaries, RELEASED_COMMITS } from "./released_binary.ts";

await buildReleasedBinaries(...RELEASED_COMMITS);
