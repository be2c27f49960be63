// An app on every node of a cluster, for the checks of an outage. A node forwards calls as a real one does.

import { type App, type CallRequest, type RunningApp, startApp } from "@khonsu/app";
import { Forwarder, serveForwarded } from "@khonsu/app/internal";
import type { TestCluster } from "./test-cluster.ts";

/** Resolves with the reply. */
export type CallAt = (node: number, call: CallRequest) => Promise<string>;

/** A validator that accepts any arguments. */
export function anyArguments<T>() {
  const validate = (value: unknown) => ({ value: value as T });
  return { "~standard": { version: 1, vendor: "none", validate } } as const;
}

export async function serveEverywhere(
  app: App,
  cluster: TestCluster,
  wallClock: () => number,
): Promise<CallAt> {
  const served = new Map<number, { readonly running: RunningApp; readonly forwarder: Forwarder }>();
  for (const self of cluster.ids) {
    const node = cluster.node(self);
    const runtime = cluster.machine(self).process!;
    const starting = startApp(app, cluster.appSession(self, runtime), { runtime, wallClock, onEvent() {} });
    const running = await cluster.runtime.settle(starting);
    const forwarder = new Forwarder({
      self,
      runtime,
      nodeOf: (key) => node.router.nodeFor(node.router.placement.shardOf(key), (id) => cluster.isRunning(id)),
      async send(to, body) {
        if (!cluster.isRunning(to)) throw new Error(`Node ${to} is down`);
        const { forwarder, running } = served.get(to)!;
        return serveForwarded(body, (call) =>
          forwarder.respondToPeer(call, running.findFunction(call.name)!, running),
        );
      },
    });
    served.set(self, { running, forwarder });
  }
  return async (node, call) => {
    const { forwarder, running } = served.get(node)!;
    return forwarder.respond(call, running.findFunction(call.name), running);
  };
}
