/** A name that stands at another position in a list. Positions count from 0. */
export interface MovedName {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/**
 * Returns the names that have moved between two versions of a list of parameters, or of a tuple's labels. A name that
 * only one version has is a plain rename. Leading underscores do not count, since they only mark a name as unused.
 */
export function movedNames(
  before: readonly (string | undefined)[],
  after: readonly (string | undefined)[],
): MovedName[] {
  const old = before.map(bare);
  const current = after.map(bare);
  // A name may occur twice, because a destructured parameter gets the name `input`.
  const arrivals = new Map(current.flatMap((name, at) => name === old[at] ? [] : [[name, at] as const]));
  return old.flatMap((name, from) => {
    const to = name === "" || name === current[from] ? undefined : arrivals.get(name);
    return to === undefined ? [] : [{ name, from, to }];
  });
}

function bare(name = ""): string {
  return name.replace(/^_+/, "");
}
