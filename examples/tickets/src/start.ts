/** Starts a node that runs the app for signed-in users, and the web server of the page. */
import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { startNode, statusPage } from "@khonsu/node";
import { Payments } from "./payments.ts";
import { AUDIENCE, openSignIn } from "./sign-in.ts";
import { startWebServer } from "./web-server.ts";

export interface Started {
  readonly origin: string;
  /** The password of the node's status page. It opens all data. */
  readonly adminToken: string;
  readonly payments: Payments;
  stop(): Promise<void>;
}

export async function start(directory: string, webPort: number, nodePort: number): Promise<Started> {
  const [origin, address] = [`http://127.0.0.1:${webPort}`, `127.0.0.1:${nodePort}`];
  const adminToken = randomBytes(16).toString("hex");
  const tokens = join(directory, "tokens.json");
  await mkdir(directory, { recursive: true });
  await writeFile(tokens, JSON.stringify({ tokens: [{ name: "admin", token: adminToken }] }), {
    mode: 0o600,
  });

  const signIn = await openSignIn(origin, join(directory, "sign-in.pem"));
  const payments = new Payments();
  const web = await startWebServer(origin, address, signIn, payments);
  // The app runs in this process, and reads it there.
  process.env.PAYMENTS_URL = `${origin}/charges`;
  const node = await startNode(
    {
      node: 1,
      cluster: "tickets",
      data: join(directory, "node"),
      bootstrap: [{ node: 1, address }],
      log: { level: "warn" },
      app: { module: join(import.meta.dirname, "app.ts"), watch: true },
      users: { issuer: origin, audience: AUDIENCE, jwks: `${origin}/jwks.json` },
      browserOrigins: [origin],
      // A node with users must close everything else to them.
      tokens,
      secret: randomBytes(16).toString("hex"),
      pages: "clients",
    },
    { pages: [statusPage()] },
  );
  await node.ready();
  return {
    origin,
    adminToken,
    payments,
    async stop() {
      web.close().closeAllConnections();
      await node.stop();
    },
  };
}
