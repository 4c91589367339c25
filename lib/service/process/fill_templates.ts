/**
 * Fills in the templates of this process's environment. Parts of Bun read the environment with which the process has
 * started, and not `process.env`, so they get the results as defaults.
 */
import { filledTemplates, orElse, ownAddress } from "../../base/mod.ts";

const S3_OPTIONS = ["accessKeyId", "secretAccessKey", "sessionToken", "region", "endpoint", "bucket"];

/** Replaces the templates in `process.env`, before the user's code runs. Throws like `filledTemplates`. */
export function fillTemplates(own: Readonly<Record<string, string>> = ownAddress()): void {
  const filled = filledTemplates(process.env, { ...process.env, ...own });
  const names = Object.keys(filled);
  if (names.length === 0) return;
  Object.assign(process.env, filled);
  passToChildren();
  if (names.some((name) => /^(?:REDIS|VALKEY)_URL$/.test(name))) passToRedis();
  if (names.some((name) => /^(?:S3|AWS)_/.test(name))) passToS3();
}

function passToChildren(): void {
  const withEnv = (options: { env?: unknown } | undefined): object => ({
    ...options,
    env: options?.env ?? { ...process.env },
  });
  for (const name of ["spawn", "spawnSync"] as const) {
    const original = Bun[name];
    const wrapped = (first: object, second?: object): unknown =>
      Reflect.apply(original, Bun, Array.isArray(first) ? [first, withEnv(second)] : [withEnv(first)]);
    Reflect.set(Bun, name, wrapped);
  }
  globalThis.Worker = new Proxy(Worker, {
    construct: (target, [url, options], subclass) => Reflect.construct(target, [url, withEnv(options)], subclass),
  });
}

function passToRedis(): void {
  const RedisClient = new Proxy(Bun.RedisClient, {
    construct: (target, [url, options], subclass) =>
      Reflect.construct(target, [url ?? process.env["REDIS_URL"] ?? process.env["VALKEY_URL"], options], subclass),
  });
  // The default client connects at its first command. A URL for another library must not fail the start.
  Object.assign(Bun, { RedisClient, redis: orElse(() => new RedisClient(), undefined) });
}

function passToS3(): void {
  const defaults = Object.fromEntries(S3_OPTIONS.map((option) => {
    const name = option.replace(/[A-Z]/g, "_$&").toUpperCase();
    return [option, process.env[`S3_${name}`] ?? process.env[`AWS_${name}`]];
  }));
  const S3Client = new Proxy(Bun.S3Client, {
    construct: (target, [options], subclass) => Reflect.construct(target, [{ ...defaults, ...options }], subclass),
  });
  Object.assign(Bun, { S3Client, s3: orElse(() => new S3Client(), undefined) });
}
