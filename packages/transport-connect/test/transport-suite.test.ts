/** Runs the compliance suite for `Transport` of `@khonsu/testkit` on the links between nodes. */

import type { Transport } from "@khonsu/cluster";
import type { Serve } from "@khonsu/cluster/internal";
import { type TransportNetwork, transportSuite } from "@khonsu/testkit/transport-suite";
import { test } from "vitest";
import {
  PeerNetwork,
  type RunningServer,
  serveShardRequest,
  shardTransport,
  startServer,
} from "../src/internal.ts";

class Loopback implements TransportNetwork {
  readonly #nodes = new Map<number, { readonly network: PeerNetwork; readonly server: RunningServer }>();

  async start(node: number, serve: Serve): Promise<Transport> {
    const network = new PeerNetwork({
      identity: () => ({ clusterId: "suite", node, incarnation: 1 }),
      onMessage: () => {},
      onCall: (_from, _channel, body) => serveShardRequest(serve, body),
      limits: { backoffMaxMs: 50 },
    });
    this.#nodes.set(node, { network, server: await startServer({ routes: network.routes }) });
    this.#introduce();
    return shardTransport(network);
  }

  async stop(node: number): Promise<void> {
    const { network, server } = this.#nodes.get(node)!;
    this.#nodes.delete(node);
    // Like a kill: the sockets close without a graceful shutdown.
    await server.stop(0);
    network.close();
  }

  async dispose(): Promise<void> {
    for (const node of this.#nodes.keys()) await this.stop(node);
  }

  /** The other nodes keep the address of a stopped node, at which nothing responds. */
  #introduce(): void {
    const addresses = new Map(
      [...this.#nodes].map(([node, { server }]) => [node, `127.0.0.1:${server.port}`]),
    );
    for (const { network } of this.#nodes.values()) network.setPeers(addresses);
  }
}

transportSuite({ test, factory: () => new Loopback() });
