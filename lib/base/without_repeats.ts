/** Wraps `log`, and drops a line that equals the one before it. So a failure that recurs at every try is logged once. */
export function withoutRepeats(log: (line: string) => void): (line: string) => void {
  let last: string | undefined;
  return (line) => {
    if (line !== last) log(last = line);
  };
}
