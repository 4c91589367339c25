/** Matches the names that programs have for io_uring, such as liburing and IOUring. */
const MENTION = /io[-_ ]?uring|liburing/i;

/** The filters that a process runs under. Each refuses io_uring. */
export interface CallFilters {
  readonly isSandboxed: boolean;
  readonly hasOpenFiles: boolean;
}

/**
 * Returns the advice for the failure of a program that has printed `text`, if that mentions io_uring. The kernel refuses
 * the call without a notice to Cell, so only the output shows that the program has tried it.
 */
export function ioUringAdvice(text: string, { isSandboxed, hasOpenFiles }: CallFilters): string | undefined {
  if (!(isSandboxed || hasOpenFiles) || !MENTION.test(text)) return undefined;
  const refusal = hasOpenFiles ? "to a database server with [cell.data]" : "in a sandbox";
  return `Cell refuses io_uring ${refusal}, whatever the kernel allows. ` +
    "If the program needs it, choose another method in its settings, such as io_method = worker for PostgreSQL";
}
