/**
 * Queries the other nodes for their status when a user views the cluster through this node. Requests within
 * half a second share one report. A node that does not respond delays the report by at most a second.
 */

import type { ShardStateMachine } from "@khonsu/cluster/internal";
import { messageOf } from "@khonsu/core/errors";
import type { FunctionDigest } from "../node/metrics/function-metrics.ts";
import type { RecentEvents } from "../node/metrics/recent-events.ts";
import type { NodeStatus } from "../node/node-status.ts";
import type { ClusterReport } from "./cluster-report.ts";
import { LargestTables } from "./largest-tables.ts";
import { makeReport } from "./make-report.ts";
import { digestOf, type NodeDigest, type NodeResponse } from "./node-digest.ts";

/** The channel between nodes for this request, which has no body. */
export const REPORT_CHANNEL = "status";
const TIMEOUT_MS = 1000;
const AGE_MAX_MS = 500;

export interface ClusterReporterOptions {
  readonly status: () => NodeStatus;
  readonly traffic: RecentEvents;
  /** The states of the replicas on this node. Default: none. */
  readonly machines?: () => readonly ShardStateMachine[];
  /** Default: none. */
  readonly functions?: () => readonly FunctionDigest[];
  /** Calls another node over this channel. */
  readonly call: (node: number, timeoutMs: number) => Promise<Uint8Array>;
}

export class ClusterReporter {
  readonly #options: ClusterReporterOptions;
  /** The last response of each node. The charts still need it after the node is gone. */
  readonly #last = new Map<number, NodeDigest>();
  readonly #tables = new LargestTables();
  #report: { readonly at: number; readonly promise: Promise<ClusterReport> } | undefined;

  constructor(options: ClusterReporterOptions) {
    this.#options = options;
  }

  /** This node's response to other nodes. */
  respond(): Uint8Array {
    return Buffer.from(JSON.stringify(this.#digest(this.#options.status())));
  }

  report(): Promise<ClusterReport> {
    const at = this.#options.traffic.time();
    if (this.#report === undefined || at - this.#report.at >= AGE_MAX_MS)
      this.#report = { at, promise: this.#make() };
    return this.#report.promise;
  }

  async #make(): Promise<ClusterReport> {
    const { status: read, traffic } = this.#options;
    const status = read();
    const members = status.members.filter(({ state }) => state !== "gone");
    for (const node of this.#last.keys())
      if (!members.some((member) => member.node === node)) this.#last.delete(node);
    const responses = await Promise.all(
      members.map(({ node }) =>
        node === status.node ? { node, digest: this.#digest(status) } : this.#call(node),
      ),
    );
    return makeReport(status, responses, traffic.time());
  }

  #digest(status: NodeStatus): NodeDigest {
    const { functions, machines, traffic } = this.#options;
    const now = traffic.time();
    const { tables, partitions } = this.#tables.of(machines?.() ?? [], now);
    return {
      ...digestOf(status, traffic.slots(), now),
      tables,
      ...(partitions.length > 0 && { partitions }),
      functions: functions?.() ?? [],
    };
  }

  async #call(node: number): Promise<NodeResponse> {
    const last = this.#last.get(node);
    try {
      const bytes = await this.#options.call(node, TIMEOUT_MS);
      const digest = JSON.parse(Buffer.from(bytes).toString()) as NodeDigest;
      if (digest.format !== 1) return { node, problem: "its report has an unknown format", last };
      this.#last.set(node, digest);
      return { node, digest };
    } catch (error) {
      return { node, problem: messageOf(error), last };
    }
  }
}
