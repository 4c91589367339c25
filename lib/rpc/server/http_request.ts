import { orElse } from "../../base/mod.ts";
import type { HttpRequestStamp } from "../../net/wire/mod.ts";

/** The HTTP request that a gateway has turned into a call. */
export interface HttpRequestContext {
  readonly method: string;
  readonly path: string;
  readonly headers: Headers;
  readonly address: string;
}

/** Reads the metadata `http` of a call; undefined if it is no `HttpRequestStamp`. */
export function parseHttpRequest(bytes: Uint8Array): HttpRequestContext | undefined {
  return orElse(() => {
    const { method, path, headers: list, address } = JSON.parse(new TextDecoder().decode(bytes)) as HttpRequestStamp;
    if (![method, path, address].every((text) => typeof text === "string") || !Array.isArray(list)) return undefined;
    const headers = new Headers();
    for (let index = 0; index + 1 < list.length; index += 2) headers.append(list[index], list[index + 1]);
    return { method, path, headers, address };
  }, undefined);
}
