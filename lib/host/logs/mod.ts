/**
 * The output of services, kept per instance: `logs/hello@2.log`, and `hello@2.log.1` for the lines before the last
 * rotation.
 *
 * **A line** is `2026-11-21T12:00:00.123Z o text`: the time, `o` for standard output, `e` for standard error or `s` for
 * notes of the node, and one line of text. A message of several lines becomes several lines with one time. A line
 * without this beginning comes from a writer that does not know the format (a synchronous child, native code, the crashing
 * runtime) and belongs to the time of the line before. The files are text, so `tail`, `grep` and `sort` work on them.
 *
 * **The process writes its own log** (docs/internals/decisions/0013): synchronously, so that lines from before a crash are there;
 * with one system call per message and O_APPEND, so that the lines of two writers never mix; and with descriptors 1 and
 * 2 on the same file, for all output that does not pass through here. The writer also rotates, so the bound holds
 * without an agent. A failing disk loses lines, which the log says later, and never disturbs the code that printed.
 *
 * **Children** write into pipes, which the process copies into its log line by line (`child_output.ts`).
 *
 * **In a sandbox** the worker has its two files and nothing else of the folder, so they keep their names: the log is copied
 * and emptied (`copy_truncate.ts`). The agent does the same for a worker that does not (`sandbox_log_watcher.ts`).
 *
 * **An access log** is `logs/web.access.log` on the node of a public gateway, in the same format. The gateway writes it in
 * batches (`access_logs.ts`).
 *
 * **Reading is backwards.** To merge the last lines of many instances, the reader asks each file for its newest line,
 * then for the next, and reads only the blocks that hold them. Times order the lines of different instances only:
 * within one instance the order of the file is true, and the clock may have jumped. The reader knows a file by its
 * inode, so a rotation meanwhile neither repeats nor mixes lines.
 *
 * **Turned down.** A binary log with an index: of no use to other tools, and in need of recovery after a crash. Syslog
 * or journald: not on every machine, another user's quota, no bound per instance. Compression: 8 MiB per instance are
 * the bound already.
 */
export { followLogs } from "./follow_logs.ts";
export { LOG_BYTES_MAX, LogFile } from "./log_file.ts";
export { LINE_BYTES_MAX, type LogLine } from "./log_line.ts";
export {
  accessLogName,
  ALL_SERVICES,
  assertInstanceLogged,
  isAccessLogName,
  loggedServices,
  removeLogs,
} from "./log_paths.ts";
export { lastLines, LINES_MAX, readLogs } from "./read_logs.ts";
export { makeLogFiles } from "./copy_truncate.ts";
export { SandboxLogWatcher } from "./sandbox_log_watcher.ts";
export { appendSystemLine } from "./append_system_line.ts";
export { ChildOutput } from "./child_output.ts";
export { parseAccess } from "./access_line.ts";
export { AccessLogs } from "./access_logs.ts";
