import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { ProjectFolder } from "../proposal/mod.ts";
import { readAccessRules } from "./php_access.ts";

let folder: string;
eachInFolder((path) => folder = path);

/** The rules of one file, each as its subject and its pattern after `+` if it opens or `-` if it closes. */
async function read(path: string, text: string): Promise<{ rules: string[]; isSelective: boolean }> {
  await Bun.write(join(folder, path, ".htaccess"), text);
  const { rules, selective } = readAccessRules(new ProjectFolder(folder), ".");
  return {
    rules: rules.map(({ isOpen, subject, pattern }) => `${isOpen ? "+" : "-"}${subject} ${pattern}`.trim()),
    isSelective: selective.length > 0,
  };
}

test.each([
  ["<Files *.inc>\nDeny from all\n</Files>", ["-name ^.*\\.inc$"]],
  ['<FilesMatch "\\.(sql|ini)$">\r\n  Require all denied\r\n</FilesMatch>', ["-name \\.(sql|ini)$"]],
  ['Require all denied\n<Files ~ "css$">\nRequire all granted\n</Files>', ["-name", "+name css$"]],
  ["RewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule . index.php [L]\nRewriteRule ^conf/ - [R=404,L]", [
    "-rest ^conf/",
  ]],
  ["RedirectMatch 403 /a+\nRedirect 404 /b.c/\nRedirect 301 /d /e", ["-path /a+", "-path ^/b\\.c(?:/|$)"]],
  ["php_flag engine off", ["-name [.]php$"]],
  ["# Deny from all\nOptions -Indexes", []],
])("the router follows %j", async (text, rules) => {
  expect(await read("files", text)).toEqual({ rules, isSelective: false });
});

test.each([
  "Require valid-user",
  "Order allow,deny",
  "Deny from all\nAllow from 10.0.0.0/8",
  "RewriteCond %{REMOTE_ADDR} !^10\\.\nRewriteRule .* - [F]",
])("%j closes its whole folder", async (text) => {
  expect(await read("admin", text)).toEqual({ rules: ["-name"], isSelective: true });
});
