/** The `count` items with the lowest cost, the lowest first. Items of equal cost keep their order. */
export function nearestOf<T>(items: Iterable<T>, count: number, costOf: (item: T) => number): T[] {
  let kept: { readonly item: T; readonly cost: number }[] = [];
  let costMax: number | undefined;
  const cut = () => kept = kept.sort((a, b) => a.cost < b.cost ? -1 : Number(a.cost > b.cost)).slice(0, count);
  for (const item of items) {
    const cost = costOf(item);
    if (costMax !== undefined && cost >= costMax) continue;
    // Sort only when twice `count` items have gathered, which keeps the total time linear for a small count.
    if (kept.push({ item, cost }) >= 2 * count) costMax = cut().at(-1)?.cost;
  }
  return cut().map(({ item }) => item);
}
