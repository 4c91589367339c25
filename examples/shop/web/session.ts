/** A session is a signed cookie, so any instance on any node can check it. */
import { CellError } from "cell";
import type { Context } from "hono";
import { deleteCookie, getSignedCookie, setSignedCookie } from "hono/cookie";

const COOKIE = "session";
const LIFETIME_SECONDS = 7 * 24 * 60 * 60;
/** cell.toml declares this secret, so a deploy without it is refused. */
const SECRET = process.env.SESSION_SECRET!;

/** Logs the browser in. */
export async function startSession(
  c: Context,
  customer: string,
): Promise<void> {
  await setSignedCookie(
    c,
    COOKIE,
    `${Date.now() + LIFETIME_SECONDS * 1000}:${customer}`,
    SECRET,
    {
      httpOnly: true,
      sameSite: "Lax",
      secure: c.req.header("X-Forwarded-Proto") === "https",
      maxAge: LIFETIME_SECONDS,
    },
  );
}

/** Logs the browser out. */
export function endSession(c: Context): void {
  deleteCookie(c, COOKIE);
}

/** The customer who is logged in, if any. */
export async function customerOf(c: Context): Promise<string | undefined> {
  const [expiresAt, customer] = (await getSignedCookie(c, SECRET, COOKIE) || "")
    .split(":");
  return Number(expiresAt) > Date.now() ? customer : undefined;
}

/** The customer who is logged in. Throws UNAUTHENTICATED without one. */
export async function requireCustomer(c: Context): Promise<string> {
  const customer = await customerOf(c);
  if (!customer) throw new CellError("UNAUTHENTICATED", "Please log in first.");
  return customer;
}
