const PREFIX = ".building-";

/** Returns a unique name for a folder in `packages/` that is being written or deleted. */
export function temporaryName(): string {
  return `${PREFIX}${process.pid}-${crypto.randomUUID().slice(0, 8)}`;
}

/** Whether a folder's name is from `temporaryName`. An interrupted build may leave such a folder behind. */
export function isTemporaryName(name: string): boolean {
  return name.startsWith(PREFIX);
}
