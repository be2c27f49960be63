/**
 * The errors that prevent a node from starting or serving. Each has a stable code and a message that names
 * what to correct.
 */
import { KhonsuError } from "@khonsu/core/errors";

export type NodeErrorCode =
  /**
   * The configuration cannot be read, or a value in it is not allowed. The message names the path of each.
   */
  | "KHONSU_CONFIG_INVALID"
  /**
   * The node does not know its cluster yet, because the initial nodes are waiting for one another. `ready()`
   * resolves once it serves.
   */
  | "KHONSU_NODE_NOT_READY"
  /** The app's module cannot be loaded, a table cannot be declared, or a migration has failed. */
  | "KHONSU_APP_FAILED"
  /** The node was stopped or is stopping. */
  | "KHONSU_NODE_STOPPED";

export class NodeError extends KhonsuError<NodeErrorCode> {
  /** @internal */
  static override readonly errorName: string = "NodeError";
  override readonly name = "NodeError";

  constructor(code: NodeErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause, retryable: code === "KHONSU_NODE_NOT_READY" });
  }
}
