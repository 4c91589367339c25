/**
 * A git client for the registry. It reads one commit of a remote repository, changes one file of a branch, or pushes a
 * folder as a commit.
 *
 * **The problem.** A node has no `git`, and a repository is untrusted. So isomorphic-git speaks the protocol
 * (`run_fetch_or_push.ts`), and every size and every wait has a limit (`git_limits.ts`).
 *
 * **Transports.** isomorphic-git knows HTTP only. It gets a client of that shape (`ref_client.ts`), which leads to a
 * `GitTransport`: HTTP (`http_transport.ts`), or a program on pipes (`pipe_transport.ts`). That program is `ssh`, or
 * `git receive-pack` for a push to a path, so that hooks and locks work and a killed push leaves nothing. A path is read
 * in place.
 *
 * **Packs** are unpacked here, with the runtime's zlib (`pack_entry.ts`): isomorphic-git is several times slower than
 * git, and has no limit. It sees the objects of a fetch (`fetched_pack.ts`) or of a path (`local_object_reader.ts`) as
 * single files.
 *
 * **Threads.** Unpacking stalls the event loop for a quarter of a second, so each job runs in a Worker of its own
 * (`git_thread.ts`). Transports stay in the caller's thread: ending the Worker then leaves no process behind.
 *
 * **No clone on disk.** A job fetches one commit with depth 1 into memory (`memory_file_system.ts`). Any number of processes
 * can work at once, and a crash leaves nothing to repair.
 *
 * **Turned down** (decision 0095): the command `git`, which every node would need and which unpacks without a limit; a
 * clone in the home, which needs locks and repair.
 */
export { type GitAddress, parseGitAddress } from "./git_address.ts";
export { GIT_FILES_BYTES_MAX } from "./git_limits.ts";
export { isGitPath } from "./git_trees.ts";
export { type Change, RemoteGitRepository } from "./remote_git_repository.ts";
export type { GitFiles } from "./thread_job_types.ts";
