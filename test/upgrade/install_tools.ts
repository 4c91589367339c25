/** Builds the released binary that stories in this folder run. */
import { buildReleasedBinaries, NEWEST_RELEASE } from "../release/fixtures/released_binary.ts";

await buildReleasedBinaries(NEWEST_RELEASE);
