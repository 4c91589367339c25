/** Reads that wait until the store has all that they must see. Those that come in one turn of the event loop share one. */
export class ReadBatcher {
  readonly #waiting = new Map<number, (isConfirmed: boolean) => void>();
  #lastId = 0;
  #open: Promise<boolean> | undefined;

  /** `begin` asks the consensus core. It throws if nobody leads. */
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

  /** What comes from now on needs a read of its own. */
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
