import { LogArchiver, type LogArchiverOptions } from "../log_archiver.ts";

/** Does once what an agent does with the logs of this home. Throws what the agent would log. */
export async function archiveNow(options: Partial<LogArchiverOptions> = {}): Promise<void> {
  const errors: string[] = [];
  const log = (line: string): void => void errors.push(line);
  await new LogArchiver({ isDeployed: () => true, isLent: () => false, log, ...options }).sweep();
  if (errors.length > 0) throw new Error(errors.join("\n"));
}
