/** The public listeners, which reach only the hosts and TCP ports that services publish, and the server of the delegated name. */
export { servePublic } from "./serve_public.ts";
