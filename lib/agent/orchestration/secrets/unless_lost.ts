import { abridged, answerWithin, CellError, formatExactDuration, SECOND, toCellError } from "../../../base/mod.ts";
import type { MemberNode } from "../../../fleet/mod.ts";

const READ_MS_MAX = 5 * SECOND;
const NAMED_MAX = 3;

/**
 * Resolves to what `reading` fetches from the other nodes, or to undefined if it is lost. Throws UNAVAILABLE if it may
 * still exist, because a node is slow or away.
 */
export async function unlessLost<T>(
  what: string,
  reading: Promise<T>,
  nodes: readonly Pick<MemberNode, "name" | "isLive">[],
): Promise<T | undefined> {
  const refuse = (why: string): never => {
    throw new CellError("UNAVAILABLE", `${what}: ${why}`, { retryable: true });
  };
  const settled = reading.catch((error: unknown) => {
    const away = abridged(nodes.filter(({ isLive }) => !isLive).map(({ name }) => name), NAMED_MAX).join(", ");
    if (away === "") return undefined;
    return refuse(`${toCellError(error).message}. Try again with ${away} back, or after cell members remove`);
  });
  const late = (): never => refuse(`the other nodes took over ${formatExactDuration(READ_MS_MAX)}. Try again`);
  return await answerWithin(settled, READ_MS_MAX, late);
}
