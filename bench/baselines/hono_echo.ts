/** The least that an HTTP service in hono does: it reads a JSON body and answers with it. The argument is the port. */
import { Hono } from "hono";

const app = new Hono().post("/hello/greet", async (c) => c.json(await c.req.json()));
Bun.serve({ hostname: "127.0.0.1", port: Number(process.argv[2]), fetch: app.fetch });
console.log("{}");
