/** Parses `5%`, `2.5 %`, `2,5 %` or `0.05` into a fraction, which may be above 1. Returns undefined for other text. */
export function parsePercentage(text: string): number | undefined {
  const [, digits, percent] = /^\s*(\d+(?:[.,]\d+)?|\.\d+)\s*(%?)\s*$/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits.replace(",", ".")) / (percent === "" ? 1 : 100);
}

/** Formats a fraction as a percentage: 0.05 is "5 %". */
export function formatPercentage(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}
