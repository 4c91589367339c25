/** What can be ended when nobody holds it. */
interface Closable {
  close(): void;
}

/** A link that has been released at least once. */
interface UnreferencedLink {
  readonly lingerMs: number;
  /** Undefined while the link is held. */
  releasedAtMs: number | undefined;
  timer: ReturnType<typeof setTimeout> | undefined;
}

/**
 * Lets a process end although it has connections. The runtime's QUIC sockets have no `unref`, so a released link is closed a
 * little later, unless it is held again. A listener keeps the process alive anyway: the time counts from the end of the last one.
 *
 * A lone caller holds and releases its link for every call. So a timer runs on meanwhile, and looks at the link when it fires.
 */
class UnrefLinger {
  private readonly links = new Map<Closable, UnreferencedLink>();
  private listenerCount = 0;

  hold(link: Closable): void {
    const entry = this.links.get(link);
    if (entry !== undefined) entry.releasedAtMs = undefined;
  }

  release(link: Closable, lingerMs: number): void {
    let entry = this.links.get(link);
    if (entry === undefined) this.links.set(link, entry = { lingerMs, releasedAtMs: undefined, timer: undefined });
    entry.releasedAtMs ??= performance.now();
    if (entry.timer === undefined && this.listenerCount === 0) this.checkAfter(lingerMs, link, entry);
  }

  /** The link is closed. */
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

/** The one of this process. */
export const unrefLinger: UnrefLinger = new UnrefLinger();
