/** The program of the tabs in `tabs.long.test.ts`. */
import { tableFromArrays } from "apache-arrow";
import { type ClusterClient, connectCluster } from "../../src/browser.ts";

let client: ClusterClient;
/** The last result of the live query. */
export let shown: number | undefined;

/** "ok", or the code and message of the error. */
export async function start(address: string, token?: string): Promise<string> {
  try {
    client = await connectCluster({
      addresses: [address],
      token,
      timeouts: { totalMs: 0 },
      connectMs: 30_000,
    });
  } catch (error) {
    return `${(error as { code: string }).code}: ${(error as Error).message}`;
  }
  const query = client.live(async (tx) => (await tx.read("count"))?.numRows ?? 0);
  shown = (await query.next()).value;
  void (async () => {
    for await (const count of query) shown = count;
  })();
  return "ok";
}

export function increment(): Promise<void> {
  return client.transact((tx) => tx.append("count", tableFromArrays({ one: Int32Array.of(1) })));
}
