/** Serves the page, the sign-in and the payments. The page sends its calls to the node directly. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { basename, join } from "node:path";
import { build } from "esbuild";
import type { Payments } from "./payments.ts";
import type { SignIn } from "./sign-in.ts";

const PAGE = join(import.meta.dirname, "page");

export async function startWebServer(
  origin: string,
  nodeAddress: string,
  signIn: SignIn,
  payments: Payments,
): Promise<Server> {
  const { outputFiles } = await build({
    entryPoints: [join(PAGE, "main.tsx")],
    define: { NODE_ADDRESS: JSON.stringify(nodeAddress) },
    // The page's tsconfig.json needs the checkout.
    tsconfigRaw: { compilerOptions: { jsx: "react-jsx" } },
    bundle: true,
    // The client loads Arrow only if a function takes or returns an Arrow value.
    splitting: true,
    outdir: PAGE,
    minify: true,
    write: false,
    format: "esm",
  });
  const files = new Map([
    ["/", { type: "text/html", body: await readFile(join(PAGE, "index.html"), "utf8") }],
    ["/style.css", { type: "text/css", body: await readFile(join(PAGE, "style.css"), "utf8") }],
    ["/jwks.json", { type: "application/json", body: JSON.stringify(signIn.keySet) }],
  ]);
  for (const { path, text } of outputFiles)
    files.set(`/${basename(path)}`, { type: "text/javascript", body: text });
  const server = createServer(async ({ headers, method, url = "" }, response) => {
    const [path = "", search] = url.split("?");
    const query = new URLSearchParams(search);
    if (method === "POST" && path === "/charges") {
      response.writeHead(payments.charge(`${headers["idempotency-key"]}`, `${query.get("customer")}`)).end();
      return;
    }
    const name = query.get("name");
    const isSignIn = method === "POST" && path === "/sign-in" && name;
    const file = isSignIn ? { type: "text/plain", body: await signIn.tokenFor(name) } : files.get(path);
    response.writeHead(file ? 200 : 404, { "content-type": `${file?.type ?? "text/plain"}; charset=utf-8` });
    response.end(file?.body ?? "Not found");
  });
  const { hostname, port } = new URL(origin);
  await once(server.listen(Number(port), hostname), "listening");
  return server;
}
