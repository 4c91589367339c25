/** A link that can be closed once it is unreferenced. */
interface Closable {
  close(): void;
}

/** A link that has been released at least once. */
interface UnreferencedLink {
  readonly lingerMs: number;
  /** When the link was unreferenced; undefined while it is referenced. */
  releasedAtMs: number | undefined;
  timer: ReturnType<typeof setTimeout> | undefined;
}

/**
 * Emulates `unref`, which the runtime's QUIC sockets lack, so that a process with idle connections can exit. A released
 * link is closed after a short delay, unless it is held again. A listener keeps the process alive anyway, so the delay
 * starts only when the last listener has closed.
 *
 * A sequential caller holds and releases its link for every call. So the timer is not reset each time, but checks the
 * link when it fires.
 */
class UnrefLinger {
  private readonly links = new Map<Closable, UnreferencedLink>();
  private listenerCount = 0;

  hold(link: Closable): void {
    const entry = this.links.get(link);
    if (entry !== undefined) entry.releasedAtMs = undefined;
  }

  release(link: Closable, lingerMs: number): void {
    const entry = this.links.getOrInsertComputed(link, () => ({ lingerMs, releasedAtMs: undefined, timer: undefined }));
    entry.releasedAtMs ??= performance.now();
    if (entry.timer === undefined && this.listenerCount === 0) this.checkAfter(lingerMs, link, entry);
  }

  /** Stops tracking a link that has closed. */
  forget(link: Closable): void {
    clearTimeout(this.links.get(link)?.timer);
    this.links.delete(link);
  }

  onListen(): void {
    this.listenerCount++;
  }

  onListenEnd(): void {
    if (--this.listenerCount > 0) return;
    for (const [link, entry] of this.links) this.checkAfter(entry.lingerMs, link, entry);
  }

  private checkAfter(waitMs: number, link: Closable, entry: UnreferencedLink): void {
    clearTimeout(entry.timer);
    entry.timer = setTimeout(() => this.check(link, entry), waitMs).unref();
  }

  private check(link: Closable, entry: UnreferencedLink): void {
    entry.timer = undefined;
    if (entry.releasedAtMs === undefined || this.listenerCount > 0) return;
    const leftMs = entry.releasedAtMs + entry.lingerMs - performance.now();
    if (leftMs > 0) return this.checkAfter(leftMs, link, entry);
    this.links.delete(link);
    link.close();
  }
}

/** The process-wide `UnrefLinger`. */
export const unrefLinger: UnrefLinger = new UnrefLinger();
