/** Batches linearizable reads: all reads from one turn of the event loop share one Raft read. */
export class ReadBatcher {
  readonly #waiting = new Map<number, (isConfirmed: boolean) => void>();
  #lastId = 0;
  #open: Promise<boolean> | undefined;

  /** `begin` starts a Raft read. It throws if there is no leader. */
  constructor(private readonly begin: (id: number) => void) {}

  /** Resolves to whether the read is confirmed; if not, it has to be made again. */
  add(): Promise<boolean> {
    return this.#open ??= new Promise((resolve) => {
      const id = ++this.#lastId;
      try {
        this.begin(id);
        this.#waiting.set(id, resolve);
      } catch {
        resolve(false);
      }
    });
  }

  /** Closes the current batch, so that later reads start a new Raft read. */
  onTurn(): void {
    this.#open = undefined;
  }

  end(id: number, isConfirmed: boolean): void {
    this.#waiting.get(id)?.(isConfirmed);
    this.#waiting.delete(id);
  }

  endAll(): void {
    for (const id of [...this.#waiting.keys()]) this.end(id, false);
  }
}
