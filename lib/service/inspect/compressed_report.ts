/**
 * The result of the agent's method `compressedReport`: one zstd frame with the results of `METHODS` in that order, each
 * encoded as in a response and behind its length (u32). The results mostly repeat field names, so a quarter remains.
 */
import { ByteReader, ByteWriter, GrowableBuffer, KIB, MIB } from "../../base/mod.ts";
import { type Codec, compileMethod } from "../../schema/mod.ts";
import { AGENT_SCHEMA, type AgentMethods } from "../agent_api/mod.ts";

const METHODS = ["status", "instances", "findings", "readings"] as const;
/** The maximum size of a report after decompression. */
export const REPORT_BYTES_MAX = 16 * MIB;

type Method = typeof METHODS[number];
/** The results in a report, by their methods' names. */
export type ReportResults = { [Name in Method]: Awaited<ReturnType<AgentMethods[Name]>> };

const codecs: { [Name in Method]?: Codec } = {};

/** Calls the methods of a report, and compresses their results. */
export async function compressReport(agent: Record<Method, () => Promise<unknown>>): Promise<Uint8Array> {
  const results = await Promise.all(METHODS.map(async (method) => {
    const buffer = new GrowableBuffer();
    codecOf(method).encode(await agent[method](), buffer);
    return buffer.bytes.subarray(0, buffer.length);
  }));
  const writer = new ByteWriter(8 * KIB);
  for (const result of results) writer.block(result);
  return Bun.zstdCompressSync(writer.finish());
}

/** Reads a report. Throws if it is malformed or exceeds `REPORT_BYTES_MAX`. */
export async function decompressReport(report: Uint8Array): Promise<ReportResults> {
  // Only node:zlib limits the output. It is loaded here, because commands such as `ps` import this folder.
  const { zstdDecompressSync } = await import("node:zlib");
  const reader = new ByteReader(zstdDecompressSync(report, { maxOutputLength: REPORT_BYTES_MAX }));
  return Object.fromEntries(METHODS.map((method) => {
    const bytes = reader.block(REPORT_BYTES_MAX, `the result of ${method}`);
    return [method, codecOf(method).decode(bytes, 0, bytes.length)];
  })) as ReportResults;
}

function codecOf(method: Method): Codec {
  return codecs[method] ??= compileMethod(AGENT_SCHEMA, method).result;
}
