import { runChild } from "../../host/sys/mod.ts";
import { MINUTE, toCellError } from "../../base/mod.ts";
import { isAliveDue } from "./amend_history.ts";
import { keysInForce } from "../core/mod.ts";
import { ownAuthor, storedHistory } from "../authors/mod.ts";

/** The timeout for signing and pushing. A mirror that has not answered by then is retried at the next check. */
const SIGNING_MS_MAX = 10 * MINUTE;

/**
 * Signs `alive` if this machine signs for an author whose last line is a week old. It runs `command`, which is `cell
 * registry alive --if-due`, so that the agent loads neither git nor the signature library. Logs every outcome except
 * "not due".
 */
export async function signAliveIfDue(command: readonly string[], log: (line: string) => void): Promise<void> {
  try {
    const author = ownAuthor();
    const history = author && storedHistory(author.authority);
    if (history === undefined || keysInForce(history).keys.length === 0 || !isAliveDue(history, Date.now())) return;
    const { stderr, exitCode } = await runChild(command, { timeout: SIGNING_MS_MAX });
    const said = stderr.trim().replaceAll("\n", "; ");
    log(exitCode === 0 ? `registry: ${said}` : `warn: running cell registry alive: ${said || "it was ended"}`);
  } catch (error) {
    log(`warn: running cell registry alive: ${toCellError(error).message}`);
  }
}
