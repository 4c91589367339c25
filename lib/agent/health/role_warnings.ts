import { answerWithin } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { openService } from "../../service/mod.ts";

/**
 * The warnings in the `status` of the role that runs under its own name. Undefined if the role fails or is late: a health
 * check must answer without it.
 */
export function roleWarnings(role: string, timeoutMs: number): Promise<string[] | undefined> {
  return answerWithin(outsideCalls(() => askRole(role, timeoutMs)), timeoutMs).catch(() => undefined);
}

async function askRole(role: string, timeoutMs: number): Promise<string[]> {
  const client = openService(role, { timeoutMs });
  try {
    // A user's service may have the name.
    if ((await client.schema()).role !== role) return [];
    return (await client.call("status", []) as { warnings: string[] }).warnings;
  } finally {
    await client.close();
  }
}
