/** The public listeners, which reach only the hosts and TCP ports that services publish. */
export { servePublic } from "./serve_public.ts";
