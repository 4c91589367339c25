/** The notes that `cell upgrade` prints after it has upgraded a node, one sentence each. */
export function upgradeNotes(
  { path, failingBefore = [] }: { readonly path?: string | undefined; readonly failingBefore?: readonly string[] },
): string[] {
  return [
    // Name the replaced binary, because the user may know only a symbolic link to it.
    ...path === undefined ? [] : [`replaced the file ${path}`],
    ...failingBefore.map((service) => `${service} was failing before, so the upgrade has not checked it`),
  ];
}
