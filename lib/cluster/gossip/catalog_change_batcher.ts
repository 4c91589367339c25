/** Coalesces a burst of catalog changes into one notification per service. */
export class CatalogChangeBatcher {
  readonly #changed = new Set<string>();
  #isStopped = false;

  constructor(private readonly tell: (service: string) => void) {}

  /**
   * Queues a notification. It is delivered in a microtask, after the catalog's call returns, so the listener may query
   * the catalog.
   */
  note(service: string): void {
    if (this.#changed.size === 0) queueMicrotask(() => this.#tellAll());
    this.#changed.add(service);
  }

  /** Stops all notifications. */
  stop(): void {
    this.#isStopped = true;
  }

  #tellAll(): void {
    const services = [...this.#changed];
    this.#changed.clear();
    for (const service of services) if (!this.#isStopped) this.tell(service);
  }
}
