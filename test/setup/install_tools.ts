/** Builds the released binary that `upgrading.story.ts` runs, which only a soak does. */
import { buildReleasedBinaries, NEWEST_RELEASE } from "../release/fixtures/released_binary.ts";

if (Number(process.env["CELL_SOAK"]) > 0) await buildReleasedBinaries(NEWEST_RELEASE);
