import { groupOf, type SpanOutcome } from "./span_group.ts";

/**
 * Keeps ended spans. Ordinary spans are entitled to half of the capacity, and failed and slow ones to the other half, in
 * which the largest group loses its oldest span.
 */
export class SpanStore<Span extends SpanOutcome & { readonly id: string; readonly parent: string | null }> {
  readonly #entries: { readonly span: Span; group: string | undefined }[] = [];
  #ordinary = 0;

  constructor(private readonly capacity: number) {}

  /** The spans that were added after the span `id`, oldest first. All of them, if that one is forgotten. */
  after(id: unknown): Span[] {
    const spans = this.#entries.map(({ span }) => span);
    // A request that fails after its end is added twice, and the reader may have seen only the first span.
    return spans.slice(spans.findIndex((span) => span.id === id) + 1);
  }

  /** Adds a span. If it is failed or slow, its ordinary children join its group, so that they stay as long. */
  add(span: Span): void {
    const entries = this.#entries;
    const group = groupOf(span);
    if (group === undefined) this.#ordinary++;
    else {
      const children = entries.filter((entry) => entry.group === undefined && entry.span.parent === span.id);
      for (const child of children) child.group = group;
      this.#ordinary -= children.length;
    }
    if (entries.push({ span, group }) <= this.capacity) return;
    const shrinking = this.#ordinary > this.capacity / 2 ? undefined : this.#largestGroup();
    if (shrinking === undefined) this.#ordinary--;
    entries.splice(entries.findIndex((entry) => entry.group === shrinking), 1);
  }

  #largestGroup(): string | undefined {
    const groups = Map.groupBy(this.#entries, ({ group }) => group);
    groups.delete(undefined);
    return [...groups].reduce((largest, next) => next[1].length > largest[1].length ? next : largest)[0];
  }
}
