/** The telemetry of a running node: its log, its metrics, and the counts for its status. */
import type { PeerEvent } from "@khonsu/transport-connect/internal";
import type { GroupError } from "../consensus/node-consensus.ts";
import type { Logger } from "../logger.ts";
import { NodeResources } from "../node-resources.ts";
import type { MemoryStatus, NodeStatus, StorageStatus } from "../node-status.ts";
import { NodeMetrics } from "./node-metrics.ts";
import { RecentEvents } from "./recent-events.ts";
import { TransactionMeter } from "./transaction-meter.ts";

export class Telemetry {
  readonly log: Logger;
  readonly metrics: NodeMetrics;
  readonly meter: TransactionMeter;
  readonly #syncMs: RecentEvents;
  readonly #resources: NodeResources;
  #syncs = 0;

  /**
   * @param now returns milliseconds from a monotonic clock
   * @param isProcess whether this node also exports the metrics of the process, which only one node may do
   */
  constructor(node: number, log: Logger, now: () => number, status: () => NodeStatus, isProcess: boolean) {
    this.log = log;
    this.metrics = new NodeMetrics(node, status, isProcess);
    this.#syncMs = new RecentEvents(now);
    this.#resources = new NodeResources(now);
    this.meter = new TransactionMeter(now, {
      onCommit: (result, milliseconds) => this.metrics.onCommit(result, milliseconds),
      onValidation: (isValid) => this.metrics.onValidation(isValid),
    });
  }

  onSync(milliseconds: number): void {
    this.#syncs++;
    this.#syncMs.record(milliseconds);
    this.metrics.onSync(milliseconds);
  }

  /** A group has stopped permanently. This is reported in the log and in the metrics. */
  onFenced(group: number, error: GroupError, isOutOfSpace = false): void {
    this.metrics.onFenced();
    if (isOutOfSpace) {
      this.log.error({ group, err: error }, "THE DISK IS FULL: the replica has stopped until there is room");
      return;
    }
    const isRetired = error.code === "KHONSU_REPLICA_RETIRED";
    const what = isRetired
      ? "the replica was removed from its group"
      : "THE GROUP IS FENCED: its replica has stopped permanently";
    this.log[isRetired ? "info" : "fatal"]({ group, code: error.code, err: error }, what);
  }

  onPeerEvent(event: PeerEvent): void {
    const { kind } = event;
    const fields = fieldsOf(event);
    if ("code" in event && event.code === "KHONSU_PROTOCOL_VERSION")
      this.log.error(
        fields,
        "a node has no protocol version in common with this one: upgrade the older node",
      );
    else if (kind === "up") this.log.info(fields, "a link is up");
    else if (kind === "down") this.log.warn(fields, "a link is down, or could not be made");
    else if (kind === "refused") this.log.warn(fields, "a peer connection was rejected");
    else if (kind === "disowned")
      this.log.error({ ...fields, err: event.error }, "another node knows a later state of this one");
    else this.log.error({ ...fields, err: event.error }, "a message from a peer could not be handled");
  }

  storage(directory: string): StorageStatus {
    return {
      directory,
      syncs: this.#syncs,
      syncMs: this.#syncMs.quantiles(),
      ...this.#resources.disk(directory),
    };
  }

  memory(): MemoryStatus {
    return this.#resources.memory();
  }
}

/**
 * The fields of an event's log line. `node` is the node that writes the line, so the other node is its
 * `peer`.
 */
function fieldsOf({ kind, ...event }: PeerEvent): object {
  if (!("node" in event)) return event;
  const { node: peer, ...rest } = event;
  return { peer, ...rest };
}
