import { expect, test } from "bun:test";
import { PASSWORD_HEADER } from "../proxy_protocol/mod.ts";
import { GUESSES_MAX, PasswordGuard } from "./password_guard.ts";
import { answerOf, headOf, httpFixtures, type ServedHttp } from "./testing/served_http.ts";

const { serve } = httpFixtures();

/** A site that answers with the names of the headers that it gets. */
function siteWith(password: string | undefined): ServedHttp {
  const exported = { fetch: ({ headers }: Request) => new Response([...headers.keys()].join()) };
  return serve({ exported }, {}, undefined, new PasswordGuard("WORD", password, () => {}));
}

function proof(credentials: string, kind = "visit"): string[] {
  return [PASSWORD_HEADER, `${kind} ${Buffer.from(credentials).toString("base64")}`];
}

test("only the whole password gets in, under any user name, and the program does not see it", async () => {
  const site = siteWith("sé:same");
  for (const user of ["", "ann"]) expect((await site.get("/", ...proof(`${user}:sé:same`))).text).toBe("host");
  expect((await site.get("/", ...proof(":sé:same", "check"))).status).toBe(204);
  for (const wrong of ["", ":", "sé:same", ":sé", ":sé:same ", ":SÉ:SAME"]) {
    expect((await site.post("/", "", ...proof(wrong))).status).toBe(401);
  }
  expect((await site.webSocket("/", ...proof(":no")).next())?.response?.head?.status).toBe(401);
});

test("a password may arrive in Latin-1, as Python's requests sends it", async () => {
  expect((await siteWith("sé").get("/", PASSWORD_HEADER, `visit ${btoa("ann:sé")}`)).status).toBe(200);
});

test("a missing secret or an old gateway closes the site, without errors that would roll it back", async () => {
  const closed = { status: 503, error: undefined };
  for (const secret of [undefined, ""]) expect(await siteWith(secret).get("/", ...proof(":"))).toMatchObject(closed);
  expect(await siteWith("a").get("/", "authorization", `Basic ${btoa(":a")}`)).toMatchObject(closed);
  expect((await siteWith("a").get("/", PASSWORD_HEADER, "trusted")).text).toBe("host");
});

test("wrong passwords hold up their own network only", async () => {
  const site = siteWith("a");
  const statusOf = async (address: string, credentials: string): Promise<number | undefined> =>
    (await answerOf(site.call("get", { ...headOf("GET", "/", ...proof(credentials)), address }))).status;
  for (let count = 1; count <= GUESSES_MAX; count++) {
    expect([await statusOf("2001:db8::1", ":a"), await statusOf(`2001:db8::${count}`, ":b")]).toEqual([200, 401]);
  }
  expect([await statusOf("2001:db8::1", ":a"), await statusOf("192.0.2.1", ":a")]).toEqual([429, 200]);
});
