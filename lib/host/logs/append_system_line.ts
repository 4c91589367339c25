import { constants, fstatSync, openSync, readSync, writeSync } from "node:fs";
import { LOG_MODE } from "./copy_truncate.ts";
import { truncateLine } from "./truncate_line.ts";
import { endLine, linePrefix } from "./log_line.ts";
import { logPaths } from "./log_paths.ts";
import { ownedFile } from "../sys/mod.ts";
import { orElse } from "../../base/mod.ts";
import { withoutSecrets } from "./hidden_secrets.ts";

const APPEND = constants.O_RDWR | constants.O_APPEND | constants.O_CREAT;

/**
 * Appends a system message such as "exited with code 1" to an instance's log, whether or not the instance runs. On
 * failure, such as a full disk, it returns false and does not throw.
 */
export function appendSystemLine(instance: string, message: string): boolean {
  const prefix = linePrefix(Date.now(), "system");
  const text = withoutSecrets(message).split("\n").map((line) => prefix + endLine(truncateLine(line, 0, line.length)))
    .join("");
  return orElse(() => {
    using file = ownedFile(openSync(logPaths(instance).current, APPEND, LOG_MODE));
    const whole = endsMidLine(file.fd) ? `\n${text}` : text;
    return writeSync(file.fd, whole) === Buffer.byteLength(whole);
  }, false);
}

/**
 * Whether the file lacks a final newline. Native code and synchronous children write to it directly, and may leave a
 * line unfinished.
 */
function endsMidLine(fd: number): boolean {
  const last = Buffer.from("\n");
  readSync(fd, last, 0, 1, Math.max(0, fstatSync(fd).size - 1));
  return last.toString() !== "\n";
}
