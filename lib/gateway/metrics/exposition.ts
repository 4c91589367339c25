/** The text formats of Prometheus: 0.0.4 and OpenMetrics 1.0. */

/** The formats, by their content types. */
export const CONTENT_TYPES = {
  text: "text/plain; version=0.0.4; charset=utf-8",
  openMetrics: "application/openmetrics-text; version=1.0.0; charset=utf-8",
} as const;

/** The name of a format. */
export type Format = keyof typeof CONTENT_TYPES;

/** One sample of a metric, which is one line of the output. */
export interface Sample {
  /** The name suffix of a histogram's sample: "_bucket", "_sum" or "_count". */
  readonly suffix?: string;
  readonly labels: { readonly [label: string]: string };
  readonly value: number;
}

/** A metric and its samples. */
export interface Family {
  /** The metric's name; for a counter, without "_total". */
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  /** The unit, which must also be the end of `name`. */
  readonly unit?: "seconds" | "bytes";
  /** The help text: one line without backslashes or quotes. */
  readonly help: string;
  readonly samples: readonly Sample[];
}

/** Chooses OpenMetrics if the Accept header names it and does not prefer the older format. */
export function formatFor(accept = ""): Format {
  const quality = (type: string): number => {
    const ranges = accept.toLowerCase().split(",").filter((range) => range.split(";")[0]!.trim() === type);
    return Math.max(0, ...ranges.map((range) => Number(/;\s*q\s*=\s*([\d.]+)/.exec(range)?.[1] ?? 1) || 0));
  };
  const open = quality("application/openmetrics-text");
  return open > 0 && open >= quality("text/plain") ? "openMetrics" : "text";
}

/** Renders all families as text. Families without samples are left out. */
export function exposition(families: readonly Family[], format: Format): string {
  const isOpen = format === "openMetrics";
  const lines = families.filter(({ samples }) => samples.length > 0).flatMap(({ name, type, unit, help, samples }) => {
    const ofSamples = type === "counter" ? `${name}_total` : name;
    const ofFamily = isOpen ? name : ofSamples;
    return [
      `# HELP ${ofFamily} ${help}`,
      `# TYPE ${ofFamily} ${type}`,
      ...(isOpen && unit !== undefined ? [`# UNIT ${ofFamily} ${unit}`] : []),
      ...samples.map(({ suffix = "", labels, value }) => `${ofSamples}${suffix}${labelsText(labels)} ${value}`),
    ];
  });
  return `${[...lines, ...(isOpen ? ["# EOF"] : [])].join("\n")}\n`;
}

/** A bucket's bound as Go prints it. Queries compare `le` as text, and Prometheus 3 rewrites it to this spelling. */
export function boundText(seconds: number): string {
  return seconds < 1e-4 ? seconds.toExponential().replace("e-", "e-0") : String(seconds);
}

function labelsText(labels: Sample["labels"]): string {
  const pairs = Object.entries(labels)
    .map(([label, value]) => `${label}="${value.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n")}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}
