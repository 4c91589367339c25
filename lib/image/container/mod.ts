/**
 * Runs an unpacked image as the child of a worker, without a daemon and without root.
 *
 *     slirp4netns                 outbound connections, but none to the machine's loopback
 *     the worker's sandbox        user, mount, pid and network namespaces; the worker is root in them
 *       the worker                makes the mounts and the address; proxy, health checks, tunnels of `uses`
 *         a second bubblewrap     the image as its root, a user and a pid namespace, no capabilities, seccomp
 *
 * The worker shares only the network and the IPC with the image, so nothing has to reach in. It makes the mounts itself, so the
 * second bubblewrap needs no `--overlay`.
 *
 * **Docker is the specification.** `test/images/like_docker.story.ts` compares a container with podman's, and lists each
 * difference with its reason.
 *
 * **Changes of the root outlast the worker** (`kept_files.ts`). Only another package or other variables start with the image's files.
 *
 * **Invariants.**
 * - The worker has capabilities and no seccomp filter. So it runs no code of the user, and the variables of the service
 *   reach it only as data (`container_order.ts`).
 * - No link in an image or a volume leads a mount or a write out of the root, even if a running program changes it
 *   meanwhile (`pinned_path.ts`).
 * - Cell connects to the program from `containerAddress`, because images trust 127.0.0.1.
 * - One user is mapped, and changes of user and owner do nothing. All files stay the agent's.
 *
 * **Turned down.**
 * - Subordinate user ids: the agent could neither copy nor delete a volume.
 * - The program as pid 1: the kernel drops a stop signal for which it has no handler, and few programs reap orphans.
 *   Only s6-overlay insists on it.
 * - runc, crun or podman: each is one more thing to install, and podman costs 200 ms of CPU a start.
 */
export { adoptPlace } from "./adopt_place.ts";
export { Container } from "./container.ts";
export { DNS_PORT, IPV6, IPV6_NETWORKS, NAME_SERVER, type NameSources } from "./container_network.ts";
export { type ContainerOrder, takeContainerOrder, withContainerOrder } from "./container_order.ts";
export { findRunningContainer } from "./running_container.ts";
export { imageProblem, isBubblewrapConfined } from "./machine_support.ts";
export { runTrialContainer, trialContainerProblem } from "./trial_container.ts";
export { outboundProblem } from "../../host/sandbox/mod.ts";
export { hostPathAbsence, pendingHostPaths } from "./host_path_presence.ts";
export { changedHostPaths, resolveHostPaths } from "./host_paths.ts";
export {
  containersFolder,
  KEPT_FOLDER_VARIABLE,
  keptFolderName,
  keptFoldersOf,
  placeOf,
  placesIn,
  renewPlace,
  type Start,
  startsOf,
} from "./kept_files.ts";
export { hasUserHint } from "./user_hint.ts";
