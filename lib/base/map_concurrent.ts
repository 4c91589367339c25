/**
 * Runs `work` for each item, for at most `atOnceMax` at a time. The results have the order of the items. The first failure
 * rejects the result, while the remaining work goes on.
 */
export async function mapConcurrent<T, R>(
  items: readonly T[],
  atOnceMax: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const workOnNext = async (): Promise<void> => {
    for (let at = next++; at < items.length; at = next++) results[at] = await work(items[at]!);
  };
  await Promise.all(Array.from({ length: atOnceMax }, workOnNext));
  return results;
}
