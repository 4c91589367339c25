/** Writes the script with which PHP's own server applies the access rules of a site. */
import type { OtherFile } from "../proposal/mod.ts";

/** The name of the router script. */
export const ROUTER_FILE = "cell-router.php";

/** Opens or closes some of the paths below a folder. */
export interface AccessRule {
  /** The folder's path in a URL, with a slash at both ends. */
  readonly folder: string;
  /** The text that `pattern` has to match: the file's name, or the request's path below the folder or as a whole. */
  readonly subject: "name" | "rest" | "path";
  /** A regular expression, as Apache and PHP read it. */
  readonly pattern: string;
  readonly isOpen: boolean;
}

/**
 * The router script that refuses dot names and the paths that `rules` close. The last rule that matches decides. The
 * script `front`, beside the router, answers the paths without a file.
 */
export function routerScript(rules: readonly AccessRule[], front?: string): OtherFile {
  const quoted = (text: string): string => `'${text.replace(/['\\]/g, "\\$&")}'`;
  const rows = rules.map(({ folder, subject, pattern, isOpen }) =>
    `        [${[folder, subject, pattern].map(quoted).join(", ")}, ${isOpen}],\n`
  );
  const fallback = front && `if (!file_exists(__DIR__ . $_SERVER['SCRIPT_NAME'])) {
    $_SERVER['SCRIPT_NAME'] = $_SERVER['PHP_SELF'] = ${quoted(`/${front}`)};
    require $_SERVER['SCRIPT_FILENAME'] = __DIR__ . $_SERVER['SCRIPT_NAME'];
    return true;
}
`;
  return {
    path: ROUTER_FILE,
    text: `<?php
// Written by cell import, because PHP's own server ignores .htaccess.
(function () {
    // The folder, what the pattern is compared with, the pattern, and whether visitors may enter. The last match decides.
    $rules = [
${rows.join("")}        // Names such as .htpasswd are private too.
        ['/', 'path', '/[.](?!well-known/)', false],
    ];
    // The server has resolved the file's path. The path of the request may also name a page that has no file.
    $asked = preg_replace('~/+~', '/', rawurldecode(explode('?', $_SERVER['REQUEST_URI'])[0]));
    foreach (['file' => $_SERVER['SCRIPT_NAME'], 'request' => $asked] as $kind => $path) {
        $isOpen = true;
        foreach ($rules as [$folder, $subject, $pattern, $opens]) {
            if (stripos($path, $folder) !== 0 || ($kind === 'request' && $subject === 'name')) continue;
            $text = ['name' => basename($path), 'rest' => substr($path, strlen($folder)), 'path' => $path][$subject];
            // A pattern that fails opens nothing, and closes all.
            $found = preg_match("\\1$pattern\\1i", $text);
            if ($opens ? $found === 1 : $found !== 0) $isOpen = $opens;
        }
        if ($isOpen) continue;
        http_response_code(403);
        exit;
    }
})();
${fallback ?? ""}return false;
`,
  };
}
