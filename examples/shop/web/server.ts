/** The page's API. Cell serves the files of `dist` itself, and passes all other requests to this app. */
import { CellError, type Code } from "cell";
import { buy, logIn, offer, ordersOf, photo, products, receipt, register, sales } from "cell:orders";
import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { csrf } from "hono/csrf";
import { HTTPException } from "hono/http-exception";
import { secureHeaders } from "hono/secure-headers";
import { streamSSE } from "hono/streaming";
import { customerOf, endSession, requireCustomer, startSession } from "./session.ts";

const UPLOAD_BYTES_MAX = 5 * 1024 * 1024;
/** The errors whose messages a visitor may read. */
const STATUSES: Partial<Record<Code, number>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
};

const app = new Hono().use(
  secureHeaders(),
  csrf(),
  bodyLimit({ maxSize: UPLOAD_BYTES_MAX }),
);

app.post("/api/session", async (c) => {
  const { name = "", password = "", intent } = await c.req.parseBody();
  const credentials = { name: String(name), password: String(password) };
  await startSession(
    c,
    intent === "register" ? await register(credentials) : await logIn(credentials),
  );
  return c.body(null, 204);
});

app.delete("/api/session", (c) => {
  endSession(c);
  return c.body(null, 204);
});

app.get("/api/account", async (c) => {
  const name = await customerOf(c);
  return c.json(name ? { name, orders: await ordersOf(name) } : null);
});

app.get("/api/products", async (c) => c.json(await products()));

app.post("/api/products", async (c) => {
  const seller = await requireCustomer(c);
  const { title = "", price, file } = await c.req.parseBody();
  if (!(file instanceof File)) return c.text("Please choose a photo.", 400);
  const cents = Math.round(Number(price) * 100);
  await offer(seller, { title: String(title), cents }, {
    type: file.type,
    bytes: await file.bytes(),
  });
  return c.body(null, 204);
});

app.post("/api/products/:id/orders", async (c) => {
  return c.json(
    await buy(await requireCustomer(c), Number(c.req.param("id"))),
    201,
  );
});

app.get("/api/sales", (c) =>
  streamSSE(c, async (stream) => {
    try {
      for await (const latest of sales()) {
        await stream.writeSSE({ data: JSON.stringify(latest) });
      }
    } catch (error) {
      // Cell cancels the call when the visitor leaves.
      if (
        !(error instanceof CellError && error.code === "CANCELLED")
      ) throw error;
    }
  }));

app.get("/photos/:name", async (c) => {
  const { type, bytes } = await photo(c.req.param("name"));
  return c.body(bytes.slice(), 200, {
    "Content-Type": type,
    "Cache-Control": "max-age=31536000, immutable",
  });
});

app.get("/receipts/:id", async (c) => {
  const pdf = await receipt(
    await requireCustomer(c),
    Number(c.req.param("id")),
  );
  return c.body(pdf.slice(), 200, { "Content-Type": "application/pdf" });
});

app.onError((error, c) => {
  if (error instanceof HTTPException) return error.getResponse();
  const status = error instanceof CellError && STATUSES[error.code];
  if (status) return new Response(error.message, { status });
  console.error(error);
  return c.text("Something went wrong. Please try again.", 500);
});

export default app;
