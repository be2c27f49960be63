/** Serves the status page as a node does, with reports that a test provides. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { statusPage } from "../../src/page/serve-page.ts";
import type { ClusterReport } from "../../src/report/cluster-report.ts";

export interface PageServer extends AsyncDisposable {
  readonly url: string;
}

/** @param report returns the report; undefined makes the node respond with an error */
export async function servePage(report: () => ClusterReport | undefined): Promise<PageServer> {
  const page = statusPage();
  const server = createServer((request, response) => {
    if (request.url === "/cluster.json") {
      const answer = report();
      response.writeHead(answer === undefined ? 503 : 200, { "content-type": "application/json" });
      response.end(JSON.stringify(answer ?? {}));
    } else if (!page(request.url ?? "/", request, response)) {
      response.writeHead(404);
      response.end();
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const close = async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  return { url: `http://127.0.0.1:${port}/`, [Symbol.asyncDispose]: close };
}
