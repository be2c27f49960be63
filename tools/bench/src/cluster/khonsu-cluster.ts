/**
 * Nodes of Khonsu, three by default, with the defaults of `khonsu serve`. A node syncs each write before it
 * acknowledges it.
 */
import { fileURLToPath } from "node:url";
import { KeyMap } from "@khonsu/cluster/internal";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import { configureNodes } from "../../../../apps/node/src/launcher/loopback-cluster.ts";
import {
  loopbackAddress,
  NodeProcess,
  type NodeSettings,
} from "../../../../apps/node/src/launcher/node-process.ts";
import { delayingProxy } from "./delaying-proxy.ts";
import { MEMBERS, startCluster, type TestCluster } from "./test-cluster.ts";

/** The default of `placement.shards`. */
export const SHARDS = 1;
export const KEY_MAP = new KeyMap({ shardCount: SHARDS });

/**
 * @param count the number of nodes; a single node replicates nothing
 * @param etcd the members of the etcd that keeps the logs. Default: the nodes keep them
 */
export async function khonsuCluster(
  directory: string,
  count = MEMBERS,
  etcd?: readonly string[],
  settings: Partial<NodeSettings> = {},
): Promise<TestCluster> {
  const nodes = await configureNodes(directory, count, {
    cluster: "bench",
    placement: { shards: SHARDS },
    ...settings,
    ...(etcd !== undefined && { consensus: { kind: "etcd", endpoints: [...etcd] } }),
  });
  return clusterOf(nodes);
}

/** Nodes that reach each other with a delay in each direction. Callers that use `addresses` have none. */
export async function distantCluster(
  directory: string,
  delayMs: number,
  settings: Partial<NodeSettings>,
): Promise<TestCluster> {
  const ports = await freePorts(MEMBERS);
  const proxies = await Promise.all(ports.map((port) => delayingProxy(port, delayMs)));
  const bootstrap = proxies.map(({ port }, index) => ({ node: index + 1, address: loopbackAddress(port) }));
  const nodes = await Promise.all(
    ports.map((port, index) =>
      NodeProcess.configure(directory, index + 1, port, { cluster: "bench", ...settings, bootstrap }),
    ),
  );
  const close = async () => {
    for (const proxy of proxies) proxy[Symbol.dispose]();
  };
  return { ...clusterOf(nodes), close };
}

function clusterOf(nodes: readonly NodeProcess[]): TestCluster {
  return {
    kind: "khonsu",
    addresses: nodes.map(({ address }) => address),
    members: nodes,
    isReady: async (index) => (await nodes[index]!.status())?.ready === true,
    leaderOf: (key) => leaderOf(nodes, KEY_MAP.shardOf(key)),
    close: async () => {},
  };
}

/** Starts one node that runs the app in `module`, until `resources` are disposed of. */
export async function startAppNode(resources: AsyncDisposableStack, module: URL): Promise<TestCluster> {
  const app = { module: fileURLToPath(module) };
  const node = await startCluster((directory) => khonsuCluster(directory, 1, undefined, { app }));
  return resources.adopt(node, () => node.close());
}

/** The leader of a shard, according to the members that respond. The leader itself must be among them. */
async function leaderOf(nodes: readonly NodeProcess[], shard: number): Promise<number | undefined> {
  const statuses = await Promise.all(nodes.map((node) => node.status()));
  for (const status of statuses) {
    const leader = status?.shards.find((each) => each.shard === shard)?.leader;
    if (leader != null && statuses[leader - 1] !== undefined) return leader - 1;
  }
  return undefined;
}
