/**
 * The local machine, as a Cell process sees it: the kernel, the files on its disk, and its other users. Nothing here
 * talks to another node.
 *
 *     sys/         the system calls that the runtime lacks: locks, shared memory, sockets, processes, confinement
 *     rest/        keeps the agent and the roles small while they are idle
 *     executable/  compiles Cell's executable for any platform, and downloads the runtime for it
 *     toml/        reads `cell.toml` and `node.toml` by a table of their keys
 *     file_trust/  whether a file near a source, such as its tsconfig.json, could be another user's
 *     home/        `$CELL_HOME`: its paths, `node.toml`, and the locks by which processes own the names of services
 *     logs/        the log files of instances: writing, rotating, reading and following
 *     sandbox/     confines a deployed service, and limits its memory, CPU and processes
 *
 * A part imports only the parts above it in this list.
 *
 * **Identity comes from the kernel.** A name belongs to the process that holds its lock, the peer of a socket is the
 * process that the kernel reports, and a file is trusted by its owner and mode. So a crash leaves no claim behind, and
 * a process cannot impersonate another.
 *
 * **This file exports nothing.** Import the `mod.ts` of a part. A worker keeps all code that it has loaded, and a
 * common entry point would load code into each worker that only the agent needs.
 */
export {};
