import { sdkFiles } from "./embed_sdk.ts" with { type: "macro" };

/** The result of `sdkFiles`, embedded at build time. This module loads on demand, because it holds the whole client. */
export const SDK_FILES: { readonly [name: string]: string } = sdkFiles();
