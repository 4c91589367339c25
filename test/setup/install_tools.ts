/** Builds the released binary that `upgrading.story.ts` runs, which only a soak does. */
import { buildReleasedBinaries } from "../release/previous/released_binary.ts";

if (Number(process.env["CELL_SOAK"]) > 0) await buildReleasedBinaries("fdf4ef19");
