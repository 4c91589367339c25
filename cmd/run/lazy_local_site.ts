/** The gateway's proxy for one service, for `import()`: only a service with `[cell.http]` needs it. */
export { serveLocalSite } from "../../lib/gateway/http/mod.ts";
