import { expect, test } from "bun:test";
import { Random } from "../../base/sim/mod.ts";
import { randomValue } from "../../schema/random/mod.ts";
import { AGENT_SCHEMA } from "../agent_api/mod.ts";
import { compressReport, decompressReport, REPORT_BYTES_MAX } from "./compressed_report.ts";

function resultOf(method: string): Promise<unknown> {
  return Promise.resolve(randomValue(AGENT_SCHEMA.methods[method]!.result, AGENT_SCHEMA.types, new Random(1).next));
}

test("a report has the result of each of its methods", async () => {
  const agent = {
    status: () => resultOf("status"),
    instances: () => resultOf("instances"),
    findings: () => resultOf("findings"),
    readings: () => resultOf("readings"),
  };
  const results: Record<string, unknown> = await decompressReport(await compressReport(agent));
  for (const method of Object.keys(agent)) expect(results[method]).toEqual(await resultOf(method));
});

test("a report that is cut short, or expands beyond the limit, is refused", async () => {
  await expect(decompressReport(Bun.zstdCompressSync(new Uint8Array(2)))).rejects.toThrow("the result of status");
  const huge = Bun.zstdCompressSync(new Uint8Array(REPORT_BYTES_MAX + 1));
  await expect(decompressReport(huge)).rejects.toMatchObject({ code: "ERR_BUFFER_TOO_LARGE" });
});
