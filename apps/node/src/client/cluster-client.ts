/** Connects to the cluster that is named by the flags, the environment or this machine's running nodes. */
import type { ClusterTransaction } from "@khonsu/cluster";
import type { ConnectionFlags } from "../flags/options.ts";
import { connectionOf } from "./connection.ts";
import { reach } from "./reach.ts";
import type { StoreClient } from "./store-client.ts";
import { TimeoutExplainer } from "./timeout-explainer.ts";

/** The timeout for a response from any node, in milliseconds. */
const RESPONSE_TIMEOUT_MS = 10_000;
/** After this time without a connection the command prints what it is waiting for. */
const SLOW_MS = 2000;

/** @throws ClusterError, TransportError; CommandError if a file cannot be read or no node responds */
export async function connect(flags: ConnectionFlags): Promise<StoreClient> {
  const connection = await connectionOf(flags);
  const { token, tls, timeoutMs = RESPONSE_TIMEOUT_MS } = connection;
  const addresses = await reach(connection.addresses, connection.timeoutMs);
  const explainer = new TimeoutExplainer({ addresses, token, tls }, timeoutMs);
  const { connectCluster } = await import("@khonsu/transport-connect");
  const slow = setTimeout(explainer.onSlow, SLOW_MS);
  const client = await explainer.explain(
    connectCluster({
      addresses,
      ...(token !== undefined && { token }),
      ...(tls !== undefined && { tls }),
      connectMs: Math.min(timeoutMs, 2000),
      timeouts: {
        responseMs: Math.min(timeoutMs, 3000),
        commitMs: Math.min(timeoutMs, 5000),
        totalMs: timeoutMs,
        isFinal: true,
        onSlow: explainer.onSlow,
      },
    }).finally(() => clearTimeout(slow)),
  );
  explainer.know(() => client.addresses);
  return {
    begin: (options) => client.begin(options),
    transact: (body, { onAge, ...options } = {}) => {
      const telling = async (tx: ClusterTransaction) => {
        const result = await body(tx);
        if (tx.age !== undefined) onAge?.(tx.age, tx.rescueReport);
        return result;
      };
      const work = client.transact(onAge === undefined ? body : telling, options);
      return explainer.explain(work, options.consistency === "available");
    },
    upload: (key, batches, options) => explainer.explain(client.upload(key, batches, options)),
    watch: (options) => explainer.explainEach(client.watch(options)),
    settled: () => explainer.explain(client.catchUp()),
    [Symbol.asyncDispose]: () => client.close(),
  };
}
