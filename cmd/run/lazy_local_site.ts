/** The gateway's proxy for one service, for `import()`: only a service that has or uses `[cell.http]` needs it. */
export { serveLocalSite, serveUsedSite } from "../../lib/gateway/http/mod.ts";
