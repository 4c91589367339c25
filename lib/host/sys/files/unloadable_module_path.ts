/**
 * Why the runtime can load no module at or below a path; undefined if it can. The runtime reads a question mark as the
 * start of a query, and a backslash as a slash.
 */
export function whyUnloadable(path: string): string | undefined {
  const sign = path.includes("?") ? "question mark" : path.includes("\\") ? "backslash" : undefined;
  return sign && `the path ${path} has a ${sign} in it, with which no module can be loaded`;
}
