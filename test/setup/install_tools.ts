/** Builds the guest and the released binary for the stories that only a soak runs. */
import { installGuestImage } from "../machines/fixtures/guest_image.ts";
import { buildReleasedBinaries, NEWEST_RELEASE } from "../release/fixtures/released_binary.ts";

if (Number(process.env["CELL_SOAK"]) > 0) {
  await installGuestImage("amd64");
  await buildReleasedBinaries(NEWEST_RELEASE);
}
