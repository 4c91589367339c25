import { expect, test } from "bun:test";
import { chooseUser } from "./container_user.ts";

const ACCOUNTS = { passwd: "root:x:0:0::/root:/bin/sh\napp:x:999:998::/srv:/bin/sh", group: "root:x:0:\napp:x:998:\n" };

test.each([
  ["", 1000, 1000, "/root"],
  ["app", 999, 998, "/srv"],
  ["999", 999, 998, "/srv"],
  ["app:root", 999, 0, "/srv"],
  ["root", 0, 0, "/root"],
  ["472", 472, 0, "/"],
  ["472:7", 472, 7, "/"],
])("the user %j is %d:%d with the home %s", (written, uid, gid, home) => {
  expect(chooseUser(written, ACCOUNTS).user).toEqual({ uid, gid, home });
});

test("only missing accounts are added", () => {
  expect(chooseUser("app", ACCOUNTS).accounts).toEqual(ACCOUNTS);
  expect(chooseUser("", ACCOUNTS).accounts.passwd).toEndWith("/bin/sh\ncell:x:1000:1000::/root:/bin/sh\n");
  expect(chooseUser("root", { passwd: "", group: "" }).accounts.group).toBe("root:x:0:\n");
});

test.each(["nobody", "app:staff", "4294967295", "-1"])("the user %j is refused", (written) => {
  expect(() => chooseUser(written, ACCOUNTS)).toThrow("the image has no");
});

test.each([
  [["/root/.app"], "/root"],
  [[], "/root"],
  [["/home"], "/home/node"],
  [["/home/node/.n8n"], "/home/node"],
])("with the volumes %j, the default user's home in /etc/passwd is %s", (volumes, home) => {
  const { user, accounts } = chooseUser("", { passwd: "node:x:1000:1000::/home/node:/bin/sh\n", group: "" }, volumes);
  expect([user.home, accounts.passwd]).toEqual(["/root", `node:x:1000:1000::${home}:/bin/sh\n`]);
});
