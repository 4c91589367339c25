/** Container images: a pull and a start beside rootless podman, and requests beside the same program without an image. */
import type { Case } from "../../harness/mod.ts";
import { imagePull } from "./pull.ts";
import { imageRate } from "./request_rate.ts";
import { imageStart } from "./start.ts";

/** The cases whose names begin with "image". */
export const IMAGE_CASES: readonly Case[] = [imagePull, imageStart, imageRate];
