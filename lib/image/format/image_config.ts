import { posix } from "node:path";
import { PORT_MAX } from "../../base/mod.ts";
import { type Fields, fieldsOf, itemsOf, textOf } from "./fields.ts";

/** How an image wants to be run. A setting that the image lacks is empty. */
export interface ImageConfig {
  readonly entrypoint: string[];
  readonly cmd: string[];
  readonly env: Record<string, string>;
  /** A name or a number, and perhaps a group after a colon. */
  readonly user: string;
  readonly workdir: string;
  /** Absolute and normalized paths, sorted. */
  readonly volumes: string[];
  /** The exposed TCP ports, sorted. */
  readonly ports: number[];
  /** As the image spells it: "SIGQUIT", "QUIT" or "3". */
  readonly stopSignal: string;
  /** The command of its `HEALTHCHECK`; absent without one. */
  readonly healthCommand?: string[];
}

/** Reads the field `config` of an image's configuration. Throws INVALID_ARGUMENT. */
export function parseImageConfig(fields: Fields): ImageConfig {
  const text = (key: string): string => textOf(fields[key], key);
  const texts = (key: string): string[] => itemsOf(fields[key], key).map((item) => textOf(item, key));
  const keys = (key: string): string[] => Object.keys(fieldsOf(fields[key], key)).map((item) => textOf(item, key));
  const variables = texts("Env").map((line) => /^([^=]+)=(.*)$/s.exec(line)).filter((match) => match !== null);
  const ports = keys("ExposedPorts").map((port) => Number(/^(\d+)(?:\/tcp)?$/i.exec(port)?.[1]));
  const healthCommand = healthCommandOf(fields);
  return {
    entrypoint: texts("Entrypoint"),
    cmd: texts("Cmd"),
    env: Object.fromEntries(variables.map(([, name = "", value = ""]) => [name, value])),
    user: text("User"),
    workdir: text("WorkingDir"),
    volumes: [...new Set(keys("Volumes").map((path) => posix.resolve("/", path)))].sort(),
    ports: [...new Set(ports)].filter((port) => port > 0 && port <= PORT_MAX).sort((one, other) => one - other),
    stopSignal: text("StopSignal"),
    ...healthCommand && { healthCommand },
  };
}

/** A malformed check counts as none, because it must not refuse an image whose check nobody asks for. */
function healthCommandOf({ Healthcheck, Shell }: Fields): string[] | undefined {
  const words = (value: unknown): string[] => Array.isArray(value) ? value.map(String) : [];
  const [kind, ...rest] = words(Object(Healthcheck).Test);
  if (rest.length === 0) return undefined;
  if (kind === "CMD-SHELL") return [...words(Shell).length > 0 ? words(Shell) : ["/bin/sh", "-c"], ...rest];
  return kind === "CMD" ? rest : undefined;
}

/** Docker's `PATH` for an image that sets none. */
export const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
