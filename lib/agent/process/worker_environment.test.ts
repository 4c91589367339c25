import { afterEach, expect, test } from "bun:test";
import { join } from "node:path";
import { collectorAuthorityFiles, workerEnvironment } from "./worker_environment.ts";

const saved = process.env["CELL_TRANSPORT"];
afterEach(() => {
  if (saved === undefined) delete process.env["CELL_TRANSPORT"];
  else process.env["CELL_TRANSPORT"] = saved;
});

test("a worker's calls take the transport that the agent was started with, unless its deploy says another one", () => {
  process.env["CELL_TRANSPORT"] = "uds";
  expect(workerEnvironment("hello@1", {})).toMatchObject({ CELL_TRANSPORT: "uds", CELL_INSTANCE: "hello@1" });
  expect(workerEnvironment("hello@1", { CELL_TRANSPORT: "shm" })).toMatchObject({ CELL_TRANSPORT: "shm" });
});

test("a worker gets the agent's collector and certificates, and neither its headers nor its name", () => {
  // This file has the first line of a key in it, and the other one has not.
  const combined = import.meta.path;
  const authorities = join(import.meta.dir, "mod.ts");
  const passed = {
    OTEL_EXPORTER_OTLP_ENDPOINT: "url",
    OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE: authorities,
    OTEL_EXPORTER_OTLP_CERTIFICATE: combined,
    OTEL_EXPORTER_OTLP_CLIENT_KEY: combined,
  };
  const given = {
    ...passed,
    OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY: "-----BEGIN PRIVATE KEY-----",
    OTEL_EXPORTER_OTLP_HEADERS: "key=1",
    OTEL_SERVICE_NAME: "agent",
  };
  const before = process.env;
  process.env = { ...given, OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: "LS0tLS1CRUdJTg==" };
  try {
    const names = Object.keys(workerEnvironment("hello@1", {}));
    expect(names.filter((name) => name.startsWith("OTEL_"))).toEqual(Object.keys(passed));
    expect(collectorAuthorityFiles()).toEqual([authorities]);
  } finally {
    process.env = before;
  }
});
