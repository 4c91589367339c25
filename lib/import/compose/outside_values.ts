/** The place of a variable that the shell has set. */
export const SHELL = "the shell";

/** The number of variables with one value whose places are recorded. A hostile file may have a million. */
const SOURCES_MAX = 32;

/** The variable or the file from which a value came. */
export interface Source {
  readonly name: string;
  /** Such as `.env:3`, or `SHELL`. */
  readonly at: string;
  /** Whether git does not have the value. */
  readonly isPrivate: boolean;
}

/** Records the values that come from outside of the Compose file: from env files, files of secrets and the shell. */
export class OutsideValues {
  readonly #sources = new Map<string, Source[]>();
  /** The names of the private variables that are not plainly harmless, by their values. */
  readonly #suspects = new Map<string, Set<string>>();
  /** The names of the variables that the Compose file inserts somewhere, by their values. */
  readonly #inserted = new Map<string, Set<string>>();

  /** The private values that become secrets if a service has them. */
  get suspects(): string[] {
    return [...this.#suspects.keys()];
  }

  /** All values that git does not have. */
  get privateValues(): string[] {
    return [...this.#sources].filter(([, all]) => all.some((one) => one.isPrivate)).map(([value]) => value);
  }

  /** Records where a value came from. */
  add(value: string, source: Source): void {
    this.#sources.set(value, [...this.#sources.get(value) ?? [], source].slice(-SOURCES_MAX));
  }

  /** Records that a private variable may be a secret. */
  addSuspect(name: string, value: string): void {
    this.#suspects.set(value, (this.#suspects.get(value) ?? new Set<string>()).add(name));
  }

  /** Records a `${NAME}` of the Compose file. */
  addInsertion(name: string, value: string): void {
    this.#inserted.set(value, (this.#inserted.get(value) ?? new Set<string>()).add(name));
  }

  /** The source of a value, preferably the variable `name`. */
  sourceOf(name: string, value: string): Source | undefined {
    const sources = this.#sources.get(value);
    return sources?.findLast((one) => one.name === name) ?? sources?.[0];
  }

  /** The suspects with this value that the Compose file inserts. */
  insertedNames(value: string): string[] {
    return [...this.#inserted.get(value) ?? []].filter((name) => this.#suspects.get(value)?.has(name));
  }

  /** Whether a service's variable may have its value from a suspect: through an `env_file`, or through `${NAME}`. */
  isFromSuspect(name: string, value: string): boolean {
    return this.#suspects.get(value)?.has(name) === true || this.insertedNames(value).length > 0;
  }
}
