/**
 * The output of services, kept per instance: `logs/hello@2.log`, and `hello@2.log.1` for the lines before the last
 * rotation.
 *
 * **A line** is `2026-11-21T12:00:00.123Z o text`: the time; `o` for standard output, `e` for standard error or `s` for
 * a message of the node; and one line of text. A message of several lines becomes several lines with the same time. A
 * line without this prefix comes from a writer that does not know the format (a synchronous child, native code, the
 * crashing runtime), and gets the time of the previous line. The files are text, so `tail`, `grep` and `sort` work on
 * them.
 *
 * **A line of an HTTP request** ends with a tab and `request=ID`. Readers return the id apart from the text. It is a
 * suffix, so that earlier versions and other tools still find each field in its place. A search for an id
 * covers all logs, among them `logs/gateway.repeats.log`, with the failures that the gateway's log only counts.
 *
 * **The process writes its own log** (docs/internals/decisions/0013). It writes synchronously, so that a crash loses no
 * lines. It uses O_APPEND and one system call per message, so that the lines of two writers never mix. Descriptors 1
 * and 2 lead to the same file, to catch output that bypasses this module; in a service's worker through a pipe, which
 * no `>/dev/stderr` can empty (`output_guard.ts`). The writer also rotates the log, so the size
 * limit holds without an agent. If the disk fails, lines are lost and the log reports that later; the code that printed
 * them gets no error.
 *
 * **Children** write into pipes, which the process copies into its log line by line (`child_output.ts`).
 *
 * **Secrets** are replaced before a line is written (`hidden_secrets.ts`), so no file and no reader has them.
 *
 * **In a sandbox** the worker can access only its two files, so it cannot rename them. It rotates by copying and
 * truncating (`copy_truncate.ts`). The agent does the same for a worker that fails to rotate
 * (`sandbox_log_watcher.ts`). A lent worker has no file, and the agent writes its log (`relayed_log.ts`).
 *
 * **An access log** is `logs/web.access.log` on the node of a public gateway, in the same format. The gateway writes it
 * in batches (`access_logs.ts`).
 *
 * **The agent archives the old file** (`log_archiver.ts`): it compresses it into `logs/archive/hello@2/`, and removes what
 * exceeds 14 days or the archive's share of the disk (`archive_share.ts`). The writer postpones its next rotation until
 * then, so a burst loses no line (`rotation.ts`). The old file stays for the followers, and a reader skips what the archive
 * has of it (`archive_files.ts`).
 *
 * **A search** (`search_logs.ts`) opens only the pieces whose names have the wanted times, and parses only the lines in
 * which it finds the wanted bytes (`line_filter.ts`). It takes no regular expression, which could hang the agent.
 *
 * **Files are read backwards.** To merge the last lines of many instances, the reader starts at the end of each file
 * and reads only the blocks that it needs. Timestamps order only the lines of different instances: within one instance
 * the order in the file wins, because the clock may have jumped. The reader identifies a file by its first bytes, so a
 * concurrent rotation neither repeats nor mixes lines.
 *
 * **Turned down.** A binary log with an index: other tools cannot read it, and it needs recovery after a crash. Syslog
 * or journald: not every machine has them, they use another user's quota, and they have no limit per instance.
 * A writer that compresses: it would pause the service, and a sandbox would need a folder that it may write.
 */
export { followLogs } from "./follow_logs.ts";
export { LogFile } from "./log_file.ts";
export { isRequestId, type LogLine, REQUEST_ID_LENGTH } from "./log_line.ts";
export {
  accessLogName,
  ALL_SERVICES,
  assertInstanceLogged,
  groupsOf,
  isAccessLogName,
  isInstancesLog,
  loggedServices,
  logGroups,
  removeLogs,
  repeatsLogName,
  serviceOfLog,
} from "./log_paths.ts";
export { isCutNote, lastLines, listing, readLogs } from "./read_logs.ts";
export {
  collectPages,
  commonBeginning,
  type FoundLines,
  LINES_MAX,
  type LogBeginning,
  type LogPage,
  searchLogs,
} from "./search_logs.ts";
export { hasConditions, type LineConditions, LineFilter, SEARCHED_LENGTH_MAX } from "./line_filter.ts";
export { LogArchiver } from "./log_archiver.ts";
export { makeLogFiles } from "./copy_truncate.ts";
export { SandboxLogWatcher } from "./sandbox_log_watcher.ts";
export { RelayedLog } from "./relayed_log.ts";
export { appendSystemLine } from "./append_system_line.ts";
export { ChildOutput } from "./child_output.ts";
export { parseAccess } from "./access_line.ts";
export { AccessLogs } from "./access_logs.ts";
export { hideSecrets, withoutSecrets } from "./hidden_secrets.ts";
