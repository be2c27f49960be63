/** Starts a node in the current process, for programs that embed one. */
import type { ProtocolRange } from "@khonsu/transport-connect/internal";
import { resolveConfig } from "../node/config/load.ts";
import type { NodeConfigInput } from "../node/config/schema.ts";
import type { HttpRoute } from "../node/http/http-routes.ts";
import { chooseParts, type NodePlugin } from "../node/plugin.ts";
import type { RunningNode } from "../node/running-node.ts";
import { KhonsuNode } from "./khonsu-node.ts";

export interface StartNodeOptions extends NodePlugin {
  /**
   * Whether this node's metrics include those of the process. Default: false, since a process may have
   * several nodes.
   */
  readonly isProcess?: boolean;
  /** Additional pages to serve besides `/status.json` and `/metrics`. Default: none. */
  readonly pages?: readonly HttpRoute[];
  /**
   * Called once this process owns the data directory, before the node reads the files that its configuration
   * names. Default: none.
   */
  readonly onOwned?: (() => Promise<void>) | undefined;
  /** The peer protocol versions that this node supports, for upgrade tests. Default: all. @internal */
  readonly peerProtocol?: ProtocolRange;
}

/**
 * Starts a node of a cluster. Resolves once the node listens and takes part in the cluster. `ready()`
 * resolves once it serves; the initial nodes wait for one another before that.
 *
 * @throws NodeError `KHONSU_CONFIG_INVALID`; TransportError `KHONSU_LISTEN_FAILED`, `KHONSU_TLS_INVALID`;
 *   KhonsuError `KHONSU_STORAGE_LOCKED`, `KHONSU_STORAGE_CORRUPT`, `KHONSU_STORAGE_FAILED`; ClusterError
 *   `KHONSU_IDENTITY_CORRUPT`, `KHONSU_IDENTITY_MISMATCH`
 * @example
 * ```ts
 * const bootstrap = [{ node: 1, address: "127.0.0.1:50052" }];
 * const node = await startNode({ node: 1, cluster: "demo", data: "./data/1", bootstrap });
 * await node.transact((tx) => tx.write("greeting", batch));
 * await node.stop();
 * ```
 */
export async function startNode(
  input: NodeConfigInput,
  options: StartNodeOptions = {},
): Promise<RunningNode> {
  const { isProcess = false, onOwned, pages = [], peerProtocol } = options;
  const config = resolveConfig(input);
  const parts = await chooseParts(config, options);
  const node = new KhonsuNode(config, { ...parts, isProcess, onOwned, pages, peerProtocol });
  try {
    await node.open();
  } catch (error) {
    await node.stop({ force: true });
    throw error;
  }
  return node;
}
