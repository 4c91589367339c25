/** The public listeners, which reach only the hosts that services publish. */
export { servePublic } from "./serve_public.ts";
