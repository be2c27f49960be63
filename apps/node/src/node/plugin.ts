/** Chooses a node's consensus and transport: those of `startNode`, of the setting `plugin`, or its own. */
import { pathToFileURL } from "node:url";
import { messageOf } from "@khonsu/core/errors";
import { NodeError } from "./config/errors.ts";
import type { NodeConfig } from "./config/schema.ts";
import { BUILT_IN_CONSENSUS } from "./consensus/built-in.ts";
import type { CreateConsensus } from "./consensus/node-consensus.ts";
import { connectTransport } from "./transport/connect-transport.ts";
import type { CreateTransport } from "./transport/node-transport.ts";

/** The parts of a node that can be replaced. The module of the setting `plugin` exports one or both. */
export interface NodePlugin {
  /** Keeps the node's logs. Default: Paxos or etcd, by the setting `consensus.kind`. */
  readonly consensus?: CreateConsensus;
  /** Links the node with the others. Default: Connect, on the node's port. */
  readonly transport?: CreateTransport;
}

/**
 * @param given takes precedence over the module
 * @throws NodeError `KHONSU_CONFIG_INVALID`
 */
export async function chooseParts(config: NodeConfig, given: NodePlugin): Promise<Required<NodePlugin>> {
  const loaded = config.plugin === undefined ? {} : await loadPlugin(config.plugin);
  const { consensus = loaded.consensus, transport = loaded.transport } = given;
  const { kind } = config.consensus;
  if (consensus !== undefined && kind !== "paxos") {
    const message = `Cannot use consensus.kind ${kind}: the node is given another consensus`;
    throw new NodeError("KHONSU_CONFIG_INVALID", message);
  }
  return { consensus: consensus ?? BUILT_IN_CONSENSUS[kind], transport: transport ?? connectTransport };
}

async function loadPlugin(path: string): Promise<NodePlugin> {
  const invalid = (why: string, cause?: unknown): NodeError =>
    new NodeError("KHONSU_CONFIG_INVALID", `Cannot load the plugin ${path}: ${why}`, cause);
  const plugin: NodePlugin = await import(pathToFileURL(path).href).catch((cause: unknown) => {
    throw invalid(messageOf(cause), cause);
  });
  const parts = [plugin.consensus, plugin.transport].filter((part) => part !== undefined);
  if (parts.length === 0 || parts.some((part) => typeof part !== "function"))
    throw invalid("it must export a function named consensus or transport, or both");
  return plugin;
}
