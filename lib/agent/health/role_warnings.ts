import { answerWithin } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { openService } from "../../service/mod.ts";

/**
 * Returns the warnings from the `status` method of a built-in service (role), such as the gateway. Undefined if the
 * call fails or times out, because a health check must still answer.
 */
export function roleWarnings(role: string, timeoutMs: number): Promise<string[] | undefined> {
  return answerWithin(outsideCalls(() => askRole(role, timeoutMs)), timeoutMs).catch(() => undefined);
}

async function askRole(role: string, timeoutMs: number): Promise<string[]> {
  const client = openService(role, { timeoutMs });
  try {
    // Skip a user's service that only has the role's name.
    if ((await client.schema()).role !== role) return [];
    return (await client.call("status", []) as { warnings: string[] }).warnings;
  } finally {
    await client.close();
  }
}
