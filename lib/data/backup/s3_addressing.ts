import { isIP } from "node:net";

/** One way to name a bucket in requests, as Bun's client takes it. */
export interface Addressing {
  readonly endpoint: string;
  readonly virtualHostedStyle: boolean;
}

/** A name with a dot would not match the wildcard of the server's certificate. */
const HOST_LABEL = /^[a-z0-9][a-z0-9-]*$/;
const AMAZON_HOST = /^s3[.-](?:[a-z0-9-]+\.)*amazonaws\.com$/;

/**
 * Returns the ways in which `endpoint` may serve a bucket, in the order to try them. The name alone does not tell: the
 * server `backup.example.com` may expect the bucket `backup` in the path, or be that bucket's own host.
 */
export function addressingsOf(endpoint: string, bucket: string): Addressing[] {
  const inPath = { endpoint, virtualHostedStyle: false };
  const url = URL.parse(endpoint.includes("://") ? endpoint : `https://${endpoint}`);
  if (url === null || url.pathname !== "/" || url.hostname.startsWith("[") || isIP(url.hostname) !== 0) return [inPath];
  if (url.hostname.startsWith(`${bucket}.`)) return [inPath, { endpoint: url.origin, virtualHostedStyle: true }];
  if (!HOST_LABEL.test(bucket)) return [inPath];
  const inHost = { endpoint: `${url.protocol}//${bucket}.${url.host}`, virtualHostedStyle: true };
  return AMAZON_HOST.test(url.hostname) ? [inHost] : [inPath, inHost];
}
