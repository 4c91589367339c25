import { existsSync, readFileSync, statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { orElse } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import { TRANSPORT_VARIABLE } from "../../rpc/routing/mod.ts";
import { DEV_VARIABLE } from "../../service/agent_api/mod.ts";

/** What a worker gets of the agent's environment: where it is, who it is, how it speaks. No secrets of whoever started it. */
const PASSED_ON = new Set(["PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "TZ", "TMPDIR", TRANSPORT_VARIABLE]);

/** Where traces go, and which ones. Headers hold keys, and each service has a name of its own. */
const TRACE_SETTING =
  /^OTEL_(?:EXPORTER_OTLP_(?:TRACES_)?(?:ENDPOINT|PROTOCOL|COMPRESSION|TIMEOUT|CERTIFICATE|CLIENT_CERTIFICATE|CLIENT_KEY)|TRACES_\w+|BSP_SCHEDULE_DELAY|RESOURCE_ATTRIBUTES|SDK_DISABLED)$/;

/** These are passed on only as absolute paths, because somebody may have given a key in place of its path. */
const PEM_SETTING = /^OTEL_\w+_(?:CERTIFICATE|KEY)$/;

/** The first line of a private key in PEM. */
const PRIVATE_KEY = /-----BEGIN [\w ]*PRIVATE KEY/;

/** Tells a worker which instance it is; by it and CELL_HOME its children are known, too. */
export const INSTANCE_VARIABLE = "CELL_INSTANCE";

/** The whole environment of a worker: what everybody gets, what the service was deployed with, who it is, what it is told. */
export function workerEnvironment(
  instance: string,
  own: { readonly [name: string]: string },
  told: { readonly [name: string]: string } = {},
): Record<string, string> {
  const passedOn = Object.entries(process.env).filter(([name]) =>
    PASSED_ON.has(name) || name.startsWith("LC_") || name === TRACES_VARIABLE || name === DEV_VARIABLE ||
    TRACE_SETTING.test(name)
  );
  // The temporary folder of the session that started the agent may be gone.
  const usable = passedOn.filter(([name, value = ""]) =>
    name === "TMPDIR" ? existsSync(value) : !PEM_SETTING.test(name) || isAbsolute(value)
  );
  return {
    ...Object.fromEntries(usable) as Record<string, string>,
    ...own,
    CELL_HOME: home(),
    [INSTANCE_VARIABLE]: instance,
    ...told,
  };
}

/** The files with the authorities of the agent's collector. Every worker may read them, unless they also hold a key. */
export function collectorAuthorityFiles(): string[] {
  return ["OTEL_EXPORTER_OTLP_CERTIFICATE", "OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE"]
    .flatMap((name) => process.env[name] ?? [])
    .filter((path) =>
      isAbsolute(path) && orElse(() => statSync(path).isFile() && !PRIVATE_KEY.test(readFileSync(path, "utf8")), false)
    );
}
