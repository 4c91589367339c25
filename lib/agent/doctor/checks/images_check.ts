import { toCellError } from "../../../base/mod.ts";
import { imageProblem, outboundProblem } from "../../../image/container/mod.ts";
import { type Check, ok, warn } from "../finding.ts";

/** Whether this machine runs container images, and gives them an outbound network. */
export const IMAGES: Check = {
  name: "images",
  run() {
    if (process.platform !== "linux") return ok("they run only on Linux; a deploy to a server works from here");
    try {
      const problem = imageProblem();
      if (problem !== undefined) return warn("this machine cannot run container images", problem);
    } catch (error) {
      // Services without an image may still work, so this is no failure.
      return warn("not checked", toCellError(error).message);
    }
    const lack = outboundProblem();
    if (lack === undefined) return ok("bubblewrap, overlayfs and slirp4netns");
    return warn("container images have no outbound network", lack);
  },
};
