import { orElse, SECOND, succeeds, TIMER_MS_MAX } from "../../base/mod.ts";
import { SAMPLED_SHARE } from "../call_conventions/mod.ts";
import type { PemFile, TlsFiles } from "./tls_files.ts";

/** The variables of a process. */
export type Variables = { readonly [name: string]: string | undefined };

/** The tracing settings, read from OpenTelemetry's standard environment variables. */
export interface TraceSettings {
  readonly url: URL;
  readonly headers: Headers;
  readonly tlsFiles: TlsFiles;
  readonly isGzipped: boolean;
  /** The timeout of one export request. @default 10 s */
  readonly timeoutMs: number;
  /** The longest wait of a span for its batch. @default 5 s */
  readonly delayMs: number;
  /** The fraction of new traces that are sampled. @default 0.01 */
  readonly share: number;
  /** Whether a caller's sampling decision overrides `share`. @default true */
  readonly followsCaller: boolean;
  readonly resource: Record<string, string>;
}

/**
 * The supported values of OTEL_TRACES_SAMPLER. A sampler without a `share` takes its sampling ratio from
 * OTEL_TRACES_SAMPLER_ARG.
 */
const SAMPLERS = new Map<string, { readonly share?: number; readonly followsCaller: boolean }>([
  ["parentbased_traceidratio", { followsCaller: true }],
  ["traceidratio", { followsCaller: true }],
  ["parentbased_always_on", { share: 1, followsCaller: true }],
  ["parentbased_always_off", { share: 0, followsCaller: true }],
  ["always_on", { share: 1, followsCaller: false }],
  ["always_off", { share: 0, followsCaller: false }],
]);

/**
 * Reads the settings; undefined if traces are off. A wrong value gets a warning and its default, since a mistake in tracing must
 * not keep a service from starting. No warning shows an endpoint or a header: they may hold a key.
 */
export function readTraceSettings(env: Variables, warn: (text: string) => void): TraceSettings | undefined {
  const text = (name: string): string => env[name]?.trim() ?? "";
  const word = (name: string): string => text(name).toLowerCase();
  /** OTEL_EXPORTER_OTLP_TRACES_* overrides the general OTEL_EXPORTER_OTLP_* variable. */
  const otlp = (key: string): string =>
    text(`OTEL_EXPORTER_OTLP_TRACES_${key}`) === "" ? `OTEL_EXPORTER_OTLP_${key}` : `OTEL_EXPORTER_OTLP_TRACES_${key}`;
  const number = (name: string, usual: number, least: number, most: number): number => {
    if (text(name) === "") return usual;
    const value = Number(text(name));
    if (value >= least && value <= most) return value;
    warn(`${name}: expected a number from ${least} to ${most}, found ${shown(text(name))}; using ${usual}`);
    return usual;
  };

  if (word("OTEL_SDK_DISABLED") === "true" || !/^$|\botlp\b/.test(word("OTEL_TRACES_EXPORTER"))) return undefined;
  if (word(otlp("PROTOCOL")) === "grpc") {
    warn(`${otlp("PROTOCOL")} is grpc, and Cell sends OTLP over HTTP (usually port 4318); it sends no traces`);
    return undefined;
  }
  const url = endpointUrl(text(otlp("ENDPOINT")), !otlp("ENDPOINT").includes("TRACES"));
  if (url === undefined) {
    warn(`${otlp("ENDPOINT")}: expected a URL such as http://127.0.0.1:4318; no traces are sent`);
    return undefined;
  }
  const samplerName = word("OTEL_TRACES_SAMPLER") || "parentbased_traceidratio";
  const sampler = SAMPLERS.get(samplerName) ?? { followsCaller: true };
  if (!SAMPLERS.has(samplerName)) {
    warn(`OTEL_TRACES_SAMPLER: expected one of ${[...SAMPLERS.keys()].join(", ")}, found ${shown(samplerName)}`);
  }
  const headers = headersOf(
    url,
    text(otlp("HEADERS")),
    () => warn(`${otlp("HEADERS")} has a header that is not valid`),
  );
  const pemFile = (key: string): PemFile | undefined =>
    url.protocol === "https:" && text(otlp(key)) !== "" ? { variable: otlp(key), path: text(otlp(key)) } : undefined;
  const certificate = pemFile("CLIENT_CERTIFICATE");
  const key = pemFile("CLIENT_KEY");
  if ((certificate === undefined) !== (key === undefined)) {
    const missing = otlp(key === undefined ? "CLIENT_KEY" : "CLIENT_CERTIFICATE");
    warn(`${(certificate ?? key)!.variable} is set without ${missing}; the collector gets no client certificate`);
  }
  const serviceName = text("OTEL_SERVICE_NAME");
  return {
    url,
    headers,
    tlsFiles: { authorities: pemFile("CERTIFICATE"), client: certificate && key && { certificate, key } },
    isGzipped: word(otlp("COMPRESSION")) === "gzip",
    timeoutMs: number(otlp("TIMEOUT"), 10 * SECOND, 1, TIMER_MS_MAX),
    delayMs: number("OTEL_BSP_SCHEDULE_DELAY", 5 * SECOND, 0, TIMER_MS_MAX),
    share: sampler.share ?? number("OTEL_TRACES_SAMPLER_ARG", SAMPLED_SHARE, 0, 1),
    followsCaller: sampler.followsCaller,
    resource: {
      ...Object.fromEntries(pairsOf(text("OTEL_RESOURCE_ATTRIBUTES"))),
      ...(serviceName !== "" && { "service.name": serviceName }),
    },
  };
}

/**
 * Parses the collector's URL. The general OTLP endpoint (`isBase`) gets the path for traces appended; the
 * traces-specific endpoint is used unchanged.
 */
function endpointUrl(text: string, isBase: boolean): URL | undefined {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (url === null || !["http:", "https:"].includes(url.protocol)) return undefined;
  if (isBase) url.pathname = url.pathname.replace(/(?:\/v1\/traces)?\/*$/, "/v1/traces");
  return url;
}

/** Moves a user and password from the URL into a header. */
function headersOf(url: URL, list: string, onWrong: () => void): Headers {
  const headers = new Headers();
  if (url.username !== "") {
    headers.set("Authorization", `Basic ${Buffer.from(unescaped(`${url.username}:${url.password}`)).toBase64()}`);
    url.username = url.password = "";
  }
  for (const [name, value] of pairsOf(list)) {
    if (!succeeds(() => headers.set(name, value))) onWrong();
  }
  return headers;
}

/** Reads `key=value,key=value`, with percent-encoded values. */
function pairsOf(list: string): [string, string][] {
  return list.split(",").flatMap((pair): [string, string][] => {
    const at = pair.indexOf("=");
    return at < 1 ? [] : [[pair.slice(0, at).trim(), unescaped(pair.slice(at + 1).trim())]];
  });
}

function unescaped(text: string): string {
  return orElse(() => decodeURIComponent(text), text);
}

function shown(text: string): string {
  return JSON.stringify(text.slice(0, 40));
}
