import { existsSync, readFileSync, statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { orElse } from "../../base/mod.ts";
import type { Variables } from "../../fleet/artifacts/mod.ts";
import { home } from "../../host/home/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import { TRANSPORT_VARIABLE } from "../../rpc/routing/mod.ts";
import { DEV_VARIABLE, INSTALLED_VARIABLE } from "../../service/agent_api/mod.ts";

/**
 * The agent's environment variables that workers inherit. The others may hold secrets of the user who started the
 * agent.
 */
const PASSED_ON = new Set(["PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "TZ", "TMPDIR", TRANSPORT_VARIABLE]);

/**
 * Matches the tracing variables that workers inherit. It excludes headers, which hold keys, and the service name, which
 * differs.
 */
const TRACE_SETTING =
  /^OTEL_(?:EXPORTER_OTLP_(?:TRACES_)?(?:ENDPOINT|PROTOCOL|COMPRESSION|TIMEOUT|CERTIFICATE|CLIENT_CERTIFICATE|CLIENT_KEY)|TRACES_\w+|BSP_SCHEDULE_DELAY|RESOURCE_ATTRIBUTES|SDK_DISABLED)$/;

/**
 * Matches the tracing variables for certificate and key files. Workers inherit them only if they are absolute paths,
 * because a user may have put the key itself there.
 */
const PEM_SETTING = /^OTEL_\w+_(?:CERTIFICATE|KEY)$/;

/** The first line of a private key in PEM. */
const PRIVATE_KEY = /-----BEGIN [\w ]*PRIVATE KEY/;

/** The variable with a worker's instance name. Together with CELL_HOME, it also identifies the worker's children. */
export const INSTANCE_VARIABLE = "CELL_INSTANCE";

/**
 * Returns a worker's environment: the inherited variables, the deployed ones (`own`), its identity, and the agent's
 * additions (`told`).
 */
export function workerEnvironment(instance: string, own: Variables, told: Variables = {}): Record<string, string> {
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

/** Returns the environment of a lent worker. It has nothing of the agent's, and of the `deployed` only the origin. */
export function lentEnvironment(instance: string, deployed: Variables, told: Variables): Record<string, string> {
  const origin = { [INSTALLED_VARIABLE]: deployed[INSTALLED_VARIABLE]! };
  return { ...origin, CELL_HOME: home(), [INSTANCE_VARIABLE]: instance, ...told };
}

/**
 * Returns the CA certificate files of the agent's trace collector. Every worker may read them, so files with a private
 * key are omitted.
 */
export function collectorAuthorityFiles(): string[] {
  return ["OTEL_EXPORTER_OTLP_CERTIFICATE", "OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE"]
    .flatMap((name) => process.env[name] ?? [])
    .filter((path) =>
      isAbsolute(path) && orElse(() => statSync(path).isFile() && !PRIVATE_KEY.test(readFileSync(path, "utf8")), false)
    );
}
