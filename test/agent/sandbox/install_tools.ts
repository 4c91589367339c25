/** Builds the released binary that stories in this folder run. */
import { buildReleasedBinaries } from "../../release/previous/released_binary.ts";

await buildReleasedBinaries("5e40779");
