/** Builds the binary of the newest release. The stories in this folder need no other tool. */
import { buildReleasedBinaries, NEWEST_RELEASE } from "../fixtures/released_binary.ts";

await buildReleasedBinaries(NEWEST_RELEASE);
