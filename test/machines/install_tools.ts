/** Builds the guests' images, and what the stories copy into them. */
import { installDebianImages } from "../images/kit/mod.ts";
import { buildReleasedBinaries, NEWEST_RELEASE } from "../release/fixtures/released_binary.ts";
import { installGuestImage } from "./fixtures/guest_image.ts";

await Promise.all([installGuestImage("amd64"), installGuestImage("arm64")]);
await Promise.all([installDebianImages(), buildReleasedBinaries(NEWEST_RELEASE)]);
