/** The parser of an option that may be given several times: it collects the values in their order. */
export function collect(value: string, before: string[] | undefined): string[] {
  return [...before ?? [], value];
}
