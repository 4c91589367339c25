import { serve } from "@hono/node-server";
import app from "shop/web/server.ts";

const serverOptions = { keepAliveTimeout: 0 };
serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.WEB_PORT), serverOptions });
