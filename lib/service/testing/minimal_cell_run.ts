/** A program that does what `cell run FILE [NAME]` and `cell __schema FILE NAME` do, and nothing else. */
import { cacheSchema, drainOnSignals, runFile } from "../mod.ts";

const [first = "", second, third = ""] = process.argv.slice(2);
const log = (line: string): void => console.error(line);
if (first === "__schema") {
  console.error("reading types");
  await cacheSchema(second!, third);
} else {
  try {
    const outcome = await runFile(first, {
      ...(second === undefined ? {} : { name: second }),
      sdk: await import("../../../sdk/mod.ts"),
      schemaCommand: [process.execPath, "__schema"],
      log,
      onReady: (service) => {
        drainOnSignals(service, log);
        log(`${service.name} is ready ${service.schema.species}`);
      },
    });
    if (outcome.kind === "service") {
      await outcome.service.stopped;
      process.exit(0);
    }
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    log(`error: ${code}: ${message}`);
    process.exit(1);
  }
}
