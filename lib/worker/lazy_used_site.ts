import type { TunnelsOptions } from "../service/program/mod.ts";

/** Loads the gateway's proxy at the first request for a site in `uses`. */
export const serveSite: TunnelsOptions["serveSite"] = async (...args) =>
  (await import("../gateway/http/mod.ts")).serveUsedSite(...args);
