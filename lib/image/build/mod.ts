/**
 * Builds a Dockerfile on a node. buildah does all of the building; this part brings it the files, confines it, and takes
 * its image into the store.
 *
 *     slirp4netns          outbound connections, but none to the machine's loopback
 *     bubblewrap           user, mount, pid and network namespaces; of the machine, only its programs (`build_sandbox.ts`)
 *       buildah            pulls, copies and caches; it has the registry's login (`buildah.ts`)
 *         crun             each RUN, in a container that gets only the secrets of its own line
 *
 * **The context travels as blobs** (`context.ts`). Each is a tar archive of some files, so a deploy sends only the pieces
 * that have changed. The store keeps them as long as the cache.
 *
 * **Each service has a cache of its own** (`build_cache.ts`), so that a preview cannot plant a layer for production.
 * Its files belong to subordinate ids, which only the sandbox can remove.
 *
 * **Turned down.**
 * - buildah without a sandbox around it: `ADD http://127.0.0.1` and `FROM dir:/etc` run in buildah itself.
 * - The one user of containers: `apt-get` drops its privileges, and checks that this has worked.
 * - An archive of the whole image: each change of a line would cost as much as the first build (`take_image.ts`).
 */
export { pruneBuildCaches } from "./build_cache.ts";
export { buildProblem, type SandboxOptions } from "./build_sandbox.ts";
export { type BuildahOrder, buildWithBuildah, tidyCache } from "./buildah.ts";
export { contentDigest, contextPieces } from "./context.ts";
export { secretsNamedIn, withMountDigests } from "./dockerfile_text.ts";
