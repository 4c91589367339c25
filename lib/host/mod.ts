/**
 * This machine, as a process of Cell sees it: the kernel, the files on its disk, and its other users. Nothing here talks to
 * another node.
 *
 *     sys/         the system calls that the runtime lacks: locks, shared memory, sockets, processes, confinement
 *     toml/        reads `cell.toml` and `node.toml` by a table of their keys
 *     file_trust/  whether a file around a source, such as its tsconfig.json, could be another user's
 *     home/        `$CELL_HOME`: its paths, `node.toml`, and the locks by which processes own the names of services
 *     logs/        the log files of instances: writing, rotating, reading and following
 *     sandbox/     confines a deployed service, and limits its memory, CPU and processes
 *
 * A part imports only parts that stand above it in this list.
 *
 * **The kernel is asked, not the process.** A name belongs to the process that has its lock, the peer of a socket is the process
 * that the kernel names, and a file is trusted by its owner and mode. So a crash leaves no claim behind, and a process
 * cannot pass for another by what it says of itself.
 *
 * **This file exports nothing.** Import the `mod.ts` of a part. A worker keeps all code that it has loaded, and one entry for all
 * six parts would load code into each worker that only the agent needs.
 */
export {};
