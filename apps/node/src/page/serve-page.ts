/**
 * Serves the status page and its files on the node's HTTP listener: `/`, `/data/` and the paths below
 * `/page/`. All files are read once, at startup. The page loads nothing from elsewhere, and a content
 * security policy makes the browser enforce that.
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { HttpRoute } from "../node/http/http-routes.ts";

interface Asset {
  readonly type: string;
  readonly body: Buffer;
  readonly tag: string;
}

const FILES: Readonly<Record<string, string>> = {
  "index.html": "text/html; charset=utf-8",
  "data.html": "text/html; charset=utf-8",
  "page.css": "text/css; charset=utf-8",
  "icon.svg": "image/svg+xml",
  "chart.js": "text/javascript; charset=utf-8",
  "colors.js": "text/javascript; charset=utf-8",
  "conflicts.js": "text/javascript; charset=utf-8",
  "data.js": "text/javascript; charset=utf-8",
  "data-views.js": "text/javascript; charset=utf-8",
  "links.js": "text/javascript; charset=utf-8",
  "format.js": "text/javascript; charset=utf-8",
  "main.js": "text/javascript; charset=utf-8",
  "ring.js": "text/javascript; charset=utf-8",
  "tables.js": "text/javascript; charset=utf-8",
  "tiles.js": "text/javascript; charset=utf-8",
  "view.js": "text/javascript; charset=utf-8",
};

/** The route that serves the page. */
export function statusPage(): HttpRoute {
  const assets = loadAssets();
  const policy = contentPolicy(assets.get("/")!.body.toString());
  return (path, request, response) => {
    const asset = assets.get(path);
    if (asset === undefined) return false;
    response.setHeader("content-type", asset.type);
    response.setHeader("content-security-policy", policy);
    response.setHeader("x-content-type-options", "nosniff");
    response.setHeader("referrer-policy", "no-referrer");
    response.setHeader("cache-control", "no-cache");
    response.setHeader("etag", asset.tag);
    const isKnown = request.headers["if-none-match"] === asset.tag;
    response.statusCode = isKnown ? 304 : 200;
    if (isKnown || request.method === "HEAD") response.end();
    else response.end(asset.body);
    return true;
  };
}

function loadAssets(): ReadonlyMap<string, Asset> {
  // The browser gets the source files unchanged. They exist only in `src`, even in a built package.
  const directory = new URL("../../src/page/browser/", import.meta.url);
  const assets = new Map<string, Asset>(
    Object.entries(FILES).map(
      ([name, type]) => [`/page/${name}`, load(new URL(name, directory), type)] as const,
    ),
  );
  assets.set("/", assets.get("/page/index.html")!);
  assets.set("/data/", assets.get("/page/data.html")!);
  // The browser build is next to the one that Node resolves to.
  const lit = new URL("../lit-html.js", import.meta.resolve("lit-html"));
  assets.set("/page/lit-html.js", load(lit, "text/javascript; charset=utf-8"));
  return assets;
}

function load(url: URL, type: string): Asset {
  const body = readFileSync(fileURLToPath(url));
  return { type, body, tag: `"${createHash("sha256").update(body).digest("base64url").slice(0, 22)}"` };
}

/** The policy allows only files of this node and the one script in the page itself, the import map. */
function contentPolicy(page: string): string {
  const inline = page.match(/<script type="importmap">(.*?)<\/script>/s)?.[1];
  if (inline === undefined) throw new Error("The status page has no import map");
  const hash = createHash("sha256").update(inline).digest("base64");
  return [
    "default-src 'none'",
    `script-src 'self' 'sha256-${hash}'`,
    "style-src 'self' 'unsafe-inline'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; ");
}
