/** `cell __image`: downloads and unpacks an image for the process that has started it. */
export { servePull as main } from "../../lib/image/pull/mod.ts";
