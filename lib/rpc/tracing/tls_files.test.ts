import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lacksTools } from "../../base/testing/mod.ts";
import { until } from "../testing/test_service.ts";
import { tracerFromEnvironment } from "./mod.ts";
import type { Variables } from "./trace_settings.ts";

const withOpenssl = test.skipIf(lacksTools("openssl"));

/** A collector that demands a client certificate. Each side's certificate is its own authority. */
function privateCollector() {
  const folder = mkdtempSync(join(tmpdir(), "cell-otlp-"));
  const file = (name: string): string => join(folder, name);
  for (const name of ["server", "client"]) {
    Bun.spawnSync([
      ..."openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2".split(" "),
      ...["-subj", `/CN=${name}`, "-addext", "subjectAltName=IP:127.0.0.1"],
      ...["-keyout", file(`${name}.key`), "-out", file(`${name}.pem`)],
    ]);
  }
  writeFileSync(file("text"), "no PEM");
  const [cert, key, ca] = ["server.pem", "server.key", "client.pem"].map((name) => Bun.file(file(name)));
  const events: string[] = [];
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    tls: { cert: cert!, key: key!, ca: ca!, requestCert: true, rejectUnauthorized: true },
    fetch: () => (events.push("arrived"), Response.json({})),
  });
  return {
    /** Sends a span with these files, and returns "arrived" or the first warning. */
    async outcomeWith(files: Record<string, string>): Promise<string> {
      const env: Variables = {
        OTEL_EXPORTER_OTLP_ENDPOINT: server.url.href,
        OTEL_TRACES_SAMPLER: "always_on",
        OTEL_BSP_SCHEDULE_DELAY: "0",
        ...Object.fromEntries(Object.entries(files).map(([key, name]) => [`OTEL_EXPORTER_OTLP_${key}`, file(name)])),
      };
      const told: string[] = [];
      const log = (line: string): number => told.push(line);
      const tracer = (await tracerFromEnvironment({ service: "a", instance: "a", release: 1, env, log }))!;
      tracer.serve("a", "b", undefined)!.end(undefined);
      await until(() => told.length + events.length > 0);
      await tracer.close();
      return [...told, ...events.splice(0)][0]!;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await server.stop(true);
      rmSync(folder, { recursive: true });
    },
  };
}

const RIGHT = { CERTIFICATE: "server.pem", CLIENT_CERTIFICATE: "client.pem", CLIENT_KEY: "client.key" };

withOpenssl("spans reach a collector of a private authority, and the variables for traces win", async () => {
  await using collector = privateCollector();
  expect(await collector.outcomeWith(RIGHT)).toBe("arrived");
  const forTraces = Object.entries(RIGHT).flatMap(([key, name]) => [[key, "absent"], [`TRACES_${key}`, name]]);
  expect(await collector.outcomeWith(Object.fromEntries(forTraces))).toBe("arrived");
});

withOpenssl("the log names the variable that is wrong", async () => {
  await using collector = privateCollector();
  for (
    const [wrong, warning] of [
      [{ CERTIFICATE: "client.pem" }, /not trusted .*OTLP_CERTIFICATE has to name/],
      [{ CERTIFICATE: "absent" }, /OTLP_CERTIFICATE: .*ENOENT/],
      [{ CLIENT_CERTIFICATE: "text" }, /OTLP_CLIENT_CERTIFICATE: expected a certificate/],
      [{ CLIENT_KEY: "text" }, /OTLP_CLIENT_KEY: expected a private key/],
      [{ CLIENT_KEY: "server.key" }, /OTLP_CLIENT_KEY: .*another key/],
    ] as const
  ) expect(await collector.outcomeWith({ ...RIGHT, ...wrong })).toMatch(warning);
  expect(await collector.outcomeWith({ CLIENT_KEY: "client.key" })).toMatch(/without \w+_CLIENT_CERTIFICATE/);
});
