/**
 * A git client for the registry. It reads one commit of a remote repository, changes one file of a branch, or pushes a
 * folder as a commit.
 *
 * **The problem.** A node may have no `git`, and a repository is untrusted. So isomorphic-git implements the protocol
 * (`run_fetch_or_push.ts`), and every size and every wait has a limit (`git_limits.ts`).
 *
 * **Transports.** isomorphic-git supports only HTTP. It gets an adapter with the interface of an HTTP client
 * (`ref_client.ts`), which forwards to a `GitTransport`: HTTP (`http_transport.ts`), or a program on pipes
 * (`pipe_transport.ts`). That program is `ssh`, or `git receive-pack` for a push to a path, so that hooks and locks
 * work and a killed push leaves nothing behind. A repository at a local path is read in place.
 *
 * **Packs** are unpacked by this module, with the runtime's zlib (`pack_entry.ts`), because isomorphic-git is several
 * times slower than git and has no size limit. It sees the objects of a fetch (`fetched_pack.ts`) or of a path
 * (`local_object_reader.ts`) as loose objects.
 *
 * **Threads.** Unpacking stalls the event loop for a quarter of a second, so each job runs in its own Worker
 * (`git_thread.ts`). Transports stay in the caller's thread, so that ending the Worker leaves no process behind.
 *
 * **No clone on disk.** A job fetches one commit with depth 1 into memory (`memory_file_system.ts`). Any number of
 * processes can work at once, and a crash leaves nothing to repair.
 *
 * **Turned down**: the command `git`, which every node would need and which unpacks without a limit; and a clone in the
 * home, which needs locks and repair.
 */
export { type GitAddress, parseGitAddress } from "./git_address.ts";
export { GIT_FILES_BYTES_MAX } from "./git_limits.ts";
export { isGitPath } from "./git_trees.ts";
export { type Change, RemoteGitRepository } from "./remote_git_repository.ts";
export type { GitFiles } from "./thread_job_types.ts";
