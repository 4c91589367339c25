import { sdkFiles } from "./embed_sdk.ts" with { type: "macro" };

/** See `sdkFiles`. This module is loaded on demand: it holds the whole client. */
export const SDK_FILES: { readonly [name: string]: string } = sdkFiles();
