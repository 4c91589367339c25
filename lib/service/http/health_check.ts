import { SECOND } from "../../base/mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";
import { NO_BYTES, Reply } from "./reply.ts";
import type { Source } from "./request.ts";

/**
 * How long a health check keeps reading the response body, because many servers log an error if a client disconnects
 * early.
 */
const BODY_WAIT_MS = 1 * SECOND;

/** Asks a source for the health path. Resolves to the reason why the check fails, or to undefined. */
export async function checkHealth(
  source: Source,
  { health, path, hosts }: HttpSettings,
  signal: AbortSignal,
  onStatus?: (status: number | undefined) => void,
): Promise<string | undefined> {
  const target = Buffer.from(health ?? path).toString("latin1").replace(/[^!-~]/g, escape);
  const host = hosts[0]?.replace("*", "www") ?? "localhost";
  // Claim HTTPS. A program that forces HTTPS would otherwise redirect, and a redirect passes the check even if the
  // program is broken.
  const headers = ["host", host, "x-forwarded-proto", "https"];
  const reply = new Reply();
  const { promise, resolve } = Promise.withResolvers<void>();
  const giveUp = () => resolve();
  reply.onReady = () => {
    while (!reply.isEmpty) reply.take();
    resolve();
  };
  signal.addEventListener("abort", giveUp);
  if (signal.aborted) giveUp();
  else source.request({ method: "GET", target, headers, address: "127.0.0.1" }, NO_BYTES, reply);
  await promise;
  signal.removeEventListener("abort", giveUp);
  const { status, error } = reply;
  onStatus?.(status);
  if (status === undefined) {
    reply.cancel();
    return error?.message ?? `GET ${target} got no answer in time`;
  }
  if (!reply.isOver) setTimeout(() => reply.cancel(), BODY_WAIT_MS).unref();
  return status < (health === undefined ? 500 : 400) ? undefined : `GET ${target} answered ${status}`;
}
