/** Starts a node that serves the page. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNode } from "@khonsu/node";
import { dashboardPage } from "./dashboard-page.ts";

const address = "127.0.0.1:50052";
const data = await mkdtemp(join(tmpdir(), "khonsu-dashboard-"));
const node = await startNode(
  { node: 1, cluster: "dashboard", data, bootstrap: [{ node: 1, address }], log: { level: "warn" } },
  { pages: [await dashboardPage()] },
);
await node.ready();
console.log(`http://${address}/dashboard    (Ctrl-C ends it)`);
process.once("SIGINT", () => {
  node.stop().then(() => rm(data, { recursive: true }));
});
